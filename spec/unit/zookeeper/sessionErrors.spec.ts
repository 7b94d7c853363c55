import { ConnectorError } from '../../../lib/common/errors';
import { silentLogger } from '../../../lib/common/logger';
import { ServerFailures } from '../../../lib/zookeeper/ServerFailures';
import { openError, requestError } from '../../../lib/zookeeper/sessionErrors';
import { codeOfResponse, ZookeeperFailure, type SessionOptions } from '../../../lib/zookeeper/sessionTypes';
import { withKeywords } from '../../support/keywords';

const [FIRST, SECOND] = [
  { host: 'a', port: 1 },
  { host: 'b', port: 1 },
];
const OPTIONS = { servers: 'a:1,b:1', connectionTimeoutMs: 6000 } as SessionOptions;

describe('a session that one server refuses while another is silent', () => {
  const failures = new ServerFailures([FIRST, SECOND], silentLogger);
  failures.add(FIRST, { why: 'wrong password', refusal: 'certain' });

  it('fails with the refusal, not with the timeout', () => {
    expect(openError(new ConnectorError('ZOOKEEPER_UNREACHABLE', 'late'), OPTIONS, failures)).toMatchObject({
      code: 'NO_AUTH',
      message: 'Authentication with ZooKeeper failed (a:1: wrong password).',
    });
  });

  it('fails with the abort reason if the caller aborts it', () => {
    const reason = new Error('stopped');
    expect(openError(reason, OPTIONS, failures)).toBe(reason);
  });
});

it("ZooKeeper's error -125 is reported as an exceeded quota", () => {
  expect(requestError(new ZookeeperFailure(codeOfResponse(-125), 'failed'), '/consumers/g')).toMatchObject({
    message: withKeywords('/consumers/g … hard quota … listquota'),
    context: { path: '/consumers/g' },
  });
});

describe('the reasons why servers have failed', () => {
  it('are grouped, so that servers with the same reason are listed together', () => {
    const third = { host: 'c', port: 1 };
    const failures = new ServerFailures([FIRST, SECOND, third], silentLogger);
    failures.add(FIRST, { why: 'it hangs up' });
    failures.add(SECOND, { why: 'it is silent' });
    failures.add(third, { why: 'it hangs up' });
    expect(failures.reasons).toBe(' (a:1, c:1: it hangs up; b:1: it is silent)');
  });
});
