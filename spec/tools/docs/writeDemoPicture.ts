/** `npm run docs:pictures`: runs the demo, and writes its output to docs/demo.svg as the picture of a terminal. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';

const ROOT = path.resolve(__dirname, '../../..');
const FONT_PX = 13;
/**
 * The width reserved for each character. Characters in common monospace fonts are about 0.6 times as wide as the font
 * size, so they fit.
 */
const CHARACTER_PX = 8;
const LINE_PX = 16;
const MARGIN_PX = 16;

/** Adds the bold text and colours that the demo shows on a terminal, but omits when its output is piped. */
function styled(line: string): string {
  const text = line.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  if (!line.startsWith(' ')) return `<tspan fill="#ffffff" font-weight="bold">${text}</tspan>`;
  return text.replace(/^( +)ok /, '$1<tspan fill="#3fb950">ok</tspan> ');
}

const output = execFileSync('npm', ['run', '--silent', 'demo'], { cwd: ROOT, encoding: 'utf8' });
const lines = `$ npm run demo\n${output}`.trimEnd().split('\n');
const width = Math.max(...lines.map((line) => line.length)) * CHARACTER_PX + 2 * MARGIN_PX;
const height = lines.length * LINE_PX + 2 * MARGIN_PX;
const texts = lines.flatMap((line, index) => {
  const y = MARGIN_PX + FONT_PX + index * LINE_PX;
  return line === '' ? [] : [`<text x="${MARGIN_PX}" y="${y}" xml:space="preserve">${styled(line)}</text>`];
});

writeFileSync(
  path.join(ROOT, 'docs/demo.svg'),
  `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">
<rect width="100%" height="100%" rx="6" fill="#161b22"/>
<g font-family="'DejaVu Sans Mono', Menlo, Consolas, monospace" font-size="${FONT_PX}" fill="#c9d1d9">
${texts.join('\n')}
</g>
</svg>
`,
);
