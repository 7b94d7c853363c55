import { NO_EVIDENCE, startOf, type Start } from '../../../lib/stream/partition/startOf';

type Evidence = Partial<Parameters<typeof startOf>[0]>;

describe('startOf', () => {
  it.each<[Evidence, Start['at'], Start['reason']]>([
    [{}, 'auto.offset.reset', 'new group'],
    [{ hasOlderMessages: true }, 'auto.offset.reset', 'new group'],
    [{ hasOlderMessages: 'no timestamps' }, 'auto.offset.reset', 'new group'],
    [{ hasOlderMessages: false }, 'first message', 'only new messages'],
    [{ hasCommitted: true }, 'auto.offset.reset', 'old partition'],
    [{ hasCommitted: true, hasOlderMessages: true }, 'auto.offset.reset', 'old partition'],
    [{ hasCommitted: true, hasOlderMessages: 'no timestamps' }, 'first message', 'in doubt'],
    [{ hasCommitted: true, hasOlderMessages: false }, 'first message', 'only new messages'],
    [{ isAdded: true }, 'first message', 'added'],
    [{ isAdded: true, hasCommitted: true, hasOlderMessages: true }, 'first message', 'added'],
    [{ isRecreated: true }, 'first message', 'recreated'],
    [{ isRecreated: true, isAdded: true, hasOlderMessages: true }, 'first message', 'recreated'],
  ])('with %j, chooses %s (%s)', (evidence, at, reason) => {
    expect(startOf({ ...NO_EVIDENCE, isRecreated: false, ...evidence })).toEqual({
      at,
      reason,
    });
  });
});
