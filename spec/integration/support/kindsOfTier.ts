import { isFull } from '../../support/isFull';
import { BOTH_MEMBERSHIPS, EVERY_KIND } from '../../support/group/everyKind';

/** For behaviour that all kinds of member share: all of them for a release or with `--full`, otherwise two. */
export const KINDS_OF_TIER = isFull() ? EVERY_KIND : BOTH_MEMBERSHIPS;
