import { silentLogger } from '../../../lib/common/logger';
import { MemoryBudget } from '../../../lib/stream/memory/MemoryBudget';

it('a fetch may borrow only half of the memory available for borrowing while another fetcher has a backlog', () => {
  const budget = new MemoryBudget(8_000_000, silentLogger);
  const [one, other] = [{}, {}];
  budget.setBacklog(one, true);
  expect([budget.loanBytesFor(one), budget.loanBytesFor(other)]).toEqual([Infinity, 1_000_000]);
  budget.setBacklog(other, true);
  budget.borrowedBytes = 1_000_000;
  expect([budget.loanBytesFor(one), budget.loanBytesFor(other)]).toEqual([500_000, 500_000]);
  budget.setBacklog(other, false);
  expect(budget.loanBytesFor(one)).toBe(Infinity);
});
