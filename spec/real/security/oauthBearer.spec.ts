import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';

import { oauthBearer } from '../../../lib';
import { LocalMember } from '../../support/members/LocalMember';
import { unsignedJwt } from '../../support/unsignedJwt';
import { waitFor } from '../../support/waitFor';
import { CountedLogin, memberWith, oauthBrokers, type SaslBrokers } from '../support/saslBrokers';
import { LIMIT_MS, NO_FLAWS, produce, readAll } from '../support/securedReaders';

/** One to each broker for fetching, and one to the coordinator. */
const CONNECTIONS = 4;
/** Requests come either long before a login expires or after its renewal is due, so a busy broker reads them in time. */
const SELDOM = { 'fetch.wait.max.ms': 4500, 'heartbeat.interval.ms': 4500 };
const EXPIRED = unsignedJwt('alice', -60);

let brokers: SaslBrokers;

beforeAll(async () => {
  brokers = await oauthBrokers('3.9.1');
});

afterAll(() => brokers.cluster.stop());

const renewalsOf = (login: CountedLogin): Promise<true> =>
  waitFor(() => login.connectionsWith(2) >= CONNECTIONS, {
    timeoutMs: LIMIT_MS,
    description: 'a second login on each connection',
  });

describe('A member with OAUTHBEARER', () => {
  it('renews its login on all connections, and none is closed', async () => {
    const getToken = jest.fn(() => ({ token: unsignedJwt('alice'), extensions: { pool: 'one' } }));
    const login = new CountedLogin(oauthBearer(getToken));
    await using member = await LocalMember.start(
      memberWith(brokers, login, { ...brokers.coordinated, ...SELDOM }),
    );
    await renewalsOf(login);
    brokers.produced.push(...(await produce(brokers.cluster, 'renewed')));
    await expect(readAll(brokers.produced, [member])).resolves.toEqual(NO_FLAWS);
    expect(login.losses).toEqual([]);
    expect(member.eventsOf('fetch:failed')).toEqual([]);
    expect(getToken).toHaveBeenCalledTimes(1);
  });

  it('goes on reading and committing if each token has another user name', async () => {
    let sessions = 0;
    const login = new CountedLogin(
      oauthBearer(() => ({ token: unsignedJwt(`session-${++sessions}`), expiresAt: 0 })),
    );
    await using member = await LocalMember.start(memberWith(brokers, login, brokers.coordinated));
    await renewalsOf(login);
    brokers.produced.push(...(await produce(brokers.cluster, 'renamed')));
    await expect(readAll(brokers.produced, [member])).resolves.toEqual(NO_FLAWS);
    await member.connector.commitOffsets();
    expect(member.eventsOf('fetch:failed').map(({ error }) => error.message)).toContainEqual(
      expect.stringContaining('Cannot change principals'),
    );
  });

  it.each([
    ['has expired', () => EXPIRED, 'invalid_token'],
    ['cannot be fetched', () => Promise.reject(new Error('no issuer')), 'no issuer'],
    [
      'fails only after the time that brokers get to respond',
      () => delay(5500).then(() => Promise.reject(new Error('no issuer'))),
      'no issuer',
    ],
  ])('does not register if its token %s', async (_name, getToken, why) => {
    const options = memberWith(brokers, oauthBearer(getToken));
    await using member = new LocalMember(options);
    const failure = await member.connector
      .createMessageStreams(member.topics)
      .catch((error: unknown) => error);
    expect(failure).toMatchObject({ code: 'BROKER_ERROR' });
    expect(String(failure)).toContain(why);
    expect(inspect([failure, member.events], { depth: null })).not.toContain(EXPIRED);
    await using zookeeper = await brokers.cluster.zookeeper();
    expect(await zookeeper.get(`/consumers/${options.group}/ids`)).toBeNull();
  });
});
