import { TooManyLogins } from '../../../../lib/kafka/connection/logIn';
import { listener, optionsFor, refusal, WRONG_PASSWORD } from '../support/logIn';

it('the refusal "Too many connects" of Amazon MSK is temporary, and does not blame the credentials', async () => {
  const failure = await refusal(
    listener({ version: 1, mechanism: 'PLAIN' }, { refusal: '[0c5c2f0e]: Too many connects' }),
    optionsFor({ password: WRONG_PASSWORD }),
  );
  expect(failure).toBeInstanceOf(TooManyLogins);
  expect(failure.code).toBe('BROKER_UNREACHABLE');
  expect(failure.message).toMatch(/limits the rate of logins .*Too many connects/);
});
