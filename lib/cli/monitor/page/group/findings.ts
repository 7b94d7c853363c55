import type { Finding } from '../../../../admin/types';
import type { GroupView } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count } from '../format';
import { section } from '../parts/section';
import { badge } from '../parts/text';

/** How many findings are shown without expanding the list. More would push the rest of the page off the screen. */
const OPEN_FINDINGS = 3;

/** Renders the problems that `zkconsumer verify` would report for the group. */
export function findings({ findings: listed, summary }: GroupView): Child {
  if (listed.length === 0) return null;
  const unlisted = summary.findings - listed.length;
  return section(
    'findings',
    'Findings',
    null,
    h('ul.findings', {}, ...listed.slice(0, OPEN_FINDINGS).map(entry)),
    listed.length <= OPEN_FINDINGS
      ? null
      : h(
          'details.more',
          {},
          h('summary', {}, `${count(summary.findings - OPEN_FINDINGS)} more`),
          h('ul.findings', {}, ...listed.slice(OPEN_FINDINGS).map(entry)),
          unlisted <= 0
            ? null
            : h(
                'p.detail',
                {},
                h('code', {}, 'zkconsumer verify'),
                ` also lists the other ${count(unlisted)}.`,
              ),
        ),
  );
}

function entry({ code, message, command }: Finding): Markup {
  return h(
    'li',
    {},
    badge(code, 'warning'),
    ' ',
    h('div', {}, message, command === null ? null : h('code.command', {}, command)),
  );
}
