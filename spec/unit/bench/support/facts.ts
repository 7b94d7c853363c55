import type { RunFacts } from '../../../../bench/results';

export const FACTS: RunFacts = {
  date: '2026-01-01',
  commit: 'abc',
  command: 'npm run bench',
  tookMinutes: 1,
  machine: {
    cores: 2,
    processor: 'x',
    memoryGib: 1,
    system: 'Linux',
    node: '20',
    java: '17',
    loadBefore: [],
    loadAfter: [],
  },
};
