import { setTimeout as delay } from 'node:timers/promises';

import { oauthBearer } from '../../../lib';
import { LocalMember } from '../../support/members/LocalMember';
import { unsignedJwt } from '../../support/unsignedJwt';
import { CountedLogin, memberWith, oauthBrokers } from '../support/saslBrokers';
import { NO_FLAWS, produce, readAll } from '../support/securedReaders';

it('no broker closes a connection in two minutes with logins that are valid for 10 s', async () => {
  const brokers = await oauthBrokers('2.8.2');
  await using cluster = brokers.cluster;
  const getToken = jest.fn(() => unsignedJwt('alice', 60));
  const login = new CountedLogin(oauthBearer(getToken));
  await using member = await LocalMember.start(memberWith(brokers, login, brokers.coordinated));
  for (let round = 0; round < 12; round++) {
    await delay(10_000);
    brokers.produced.push(...(await produce(cluster, `round ${round}`)));
  }
  await expect(readAll(brokers.produced, [member])).resolves.toEqual(NO_FLAWS);
  expect(login.losses).toEqual([]);
  expect(login.connectionsWith(10)).toBeGreaterThanOrEqual(4);
  expect(getToken.mock.calls.length).toBeGreaterThan(2);
});
