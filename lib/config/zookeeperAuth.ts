import { refuseText } from '../common/parseProblem';
import type { Credentials } from '../zookeeper/sessionTypes';

/**
 * Parses `digest:user:password`. Error messages never quote any part of the text. Even the part before the first colon
 * is unsafe to show, because it is the user name if the user forgot `digest:`.
 */
export function parseZookeeperAuth(text: string): Credentials {
  const [scheme, user, ...password] = text.split(':');
  if (text === '') refuse('it is empty');
  if (/[\r\n]/.test(text)) refuse('it contains a line break, perhaps because it was read from a file');
  if (scheme !== 'digest') refuse('it does not start with "digest:", the only supported scheme');
  if (user === undefined || password.length === 0)
    refuse('it does not consist of three parts separated by colons');
  if (user === '') refuse('the user is empty');
  if (password.join(':') === '') refuse('the password is empty');
  return { scheme: 'digest', auth: Buffer.from(text.slice('digest:'.length), 'utf8') };
}

function refuse(reason: string): never {
  refuseText('zookeeper.auth', reason);
}
