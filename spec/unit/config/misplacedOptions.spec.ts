import { oauthBearer } from '../../../lib';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import { keywords, withKeywords } from '../../support/keywords';

const SETTINGS = { 'group.id': 'g', 'zookeeper.connect': 'zk:2181' };

describe('an option among the settings', () => {
  it.each([
    ['logger', console, 'the constructor'],
    ['logger', null, 'the constructor'],
    ['signal', new AbortController().signal, 'the constructor'],
    ['codecs', {}, 'the constructor'],
    ['socketFactory', () => undefined, 'the constructor'],
    ['timeoutMs', 1000, 'the constructor of GroupAdmin'],
    ['onProgress', () => undefined, 'the constructor of GroupAdmin'],
    ['keyDecoder', String, 'createMessageStreams'],
    ['valueDecoder', String, 'createMessageStreams'],
    ['partitions', [], 'createMessageStreams'],
  ])('gets a warning that says where it belongs: %s (%#)', (name, value, receiver) => {
    expect(resolveConfig({ ...SETTINGS, [name]: value }).warnings).toEqual([
      withKeywords(`"${name}" … no effect. Pass { ${name} } as the second argument of ${receiver}.`),
    ]);
  });

  it.each(['PLAINTEXT', 'SASL_SSL'])(
    'is reported as the first error if it is sasl, with security.protocol=%s',
    (protocol) => {
      const sasl = oauthBearer(() => 'token');
      expect(() => resolveConfig({ ...SETTINGS, 'security.protocol': protocol, sasl })).toThrow(
        keywords('invalid:\n- sasl: is an option, not a setting … second argument of the constructor'),
      );
    },
  );
});
