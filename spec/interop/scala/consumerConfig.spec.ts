import { ConnectorError } from '../../../lib/common/errors';
import { parsePropertiesText, PropertiesSyntaxError } from '../../../lib/config/propertiesText';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import {
  CONFIG_RELEASES,
  KNOWN_DIFFERENCES,
  type DifferenceKind,
  type KnownDifference,
} from '../../support/jvm/configDifferences';
import { CONFIG_GETTERS, type SharedName } from '../../support/jvm/configGetters';
import {
  BAD_CHARACTERS,
  COMBINATIONS,
  eachWith,
  GOOD_NAMES,
  MEMBER_NAMES,
  namesOf,
  NUMBERS,
  REQUIRED,
  SERVERS,
  SWITCHES,
  WORDS,
  type Properties,
} from '../../support/jvm/configInputs';
import { ConfigOracle, type JvmResponse } from '../../support/jvm/ConfigOracle';
import { randomOf } from '../../support/randomOf';
import { report } from '../../support/report';

/** A properties file with every character escaped, so that none has a special meaning. */
function fileOf(properties: Properties): Buffer {
  const escaped = (text: string): string =>
    Array.from({ length: text.length }, (_, index) => {
      return `\\u${text.charCodeAt(index).toString(16).padStart(4, '0')}`;
    }).join('');
  const lines = Object.entries(properties).map(([name, value]) => `${escaped(name)}=${escaped(value)}\n`);
  return Buffer.from(lines.join(''), 'latin1');
}

/** Our values, keyed by the JVM's getters, or the reason for the refusal. */
function ourResponse(file: Buffer): JvmResponse {
  try {
    const given = Object.fromEntries(parsePropertiesText(file.toString('latin1')).properties);
    const { config } = resolveConfig(given);
    const values = Object.entries(CONFIG_GETTERS).flatMap(([name, getter]) => {
      const value = config[name as SharedName];
      return value === undefined ? [] : ([[getter, String(value)]] as const);
    });
    return new Map(values);
  } catch (error) {
    if (!ConnectorError.is(error)) throw error;
    return { refused: error.message };
  }
}

/** The difference, or undefined. Compares only properties for which the JVM has a getter. */
function differenceOf(
  ours: JvmResponse,
  theirs: JvmResponse,
): { kind: DifferenceKind; text: string } | undefined {
  if ('refused' in ours) {
    return 'refused' in theirs ? undefined : { kind: 'ours refuses', text: ours.refused };
  }
  if ('refused' in theirs) return { kind: 'the JVM refuses', text: theirs.refused };
  const getters = Object.values(CONFIG_GETTERS).filter(
    (getter) => theirs.has(getter) || getter === 'consumerId',
  );
  const wrong = getters.filter((getter) => ours.get(getter) !== theirs.get(getter));
  if (wrong.length === 0) return undefined;
  const shown = wrong.map((getter) => `${getter}: ours ${ours.get(getter)}, theirs ${theirs.get(getter)}`);
  return { kind: 'another value', text: shown.join('; ') };
}

describe('ConsumerConfig', () => {
  const met = new Set<KnownDifference>();

  describe.each(CONFIG_RELEASES)('of release %s', (release) => {
    let oracle: ConfigOracle;
    const counts = { inputs: 0, refused: 0, different: 0 };

    beforeAll(async () => {
      oracle = await ConfigOracle.start(release);
    });

    afterAll(async () => {
      await oracle[Symbol.asyncDispose]();
      report(
        `ConsumerConfig of ${release}: ${counts.inputs} inputs, ${counts.refused} refused by both, ` +
          `${counts.different} intentional differences`,
      );
    });

    /** Differences that are missing from KNOWN_DIFFERENCES. */
    async function unknownDifferences(inputs: readonly Properties[]): Promise<object[]> {
      const unknown: object[] = [];
      for (const given of inputs) {
        // The default of this setting differs. As a known difference of every input, it would hide all others.
        const file = fileOf({ 'auto.offset.reset': 'largest', ...given });
        const ours = ourResponse(file);
        counts.inputs += 1;
        const difference = differenceOf(ours, await oracle.config(file));
        if (difference === undefined) {
          counts.refused += 'refused' in ours ? 1 : 0;
          continue;
        }
        const known = KNOWN_DIFFERENCES.filter(
          ({ kind, where }) => kind === difference.kind && where(given, release),
        );
        for (const one of known) met.add(one);
        counts.different += 1;
        if (known.length === 0) unknown.push({ given, ...difference });
      }
      return unknown;
    }

    it('starts at the end by default, where ours reads the backlog', async () => {
      const file = fileOf(REQUIRED);
      expect(differenceOf(ourResponse(file), await oracle.config(file))).toEqual({
        kind: 'another value',
        text: 'autoOffsetReset: ours smallest, theirs largest',
      });
    });

    it('otherwise has the same properties and defaults as ours', async () => {
      expect(await unknownDifferences([REQUIRED])).toEqual([]);
      const values = await oracle.config(fileOf(REQUIRED));
      const missing = Object.values(CONFIG_GETTERS).filter(
        (getter) => !('refused' in values) && !values.has(getter),
      );
      expect(missing).toEqual(release === '0.8.2.2' ? ['consumerId', 'fetchMaxBytes'] : ['consumerId']);
    });

    it('accepts the same numbers', async () => {
      expect(await unknownDifferences(eachWith(namesOf('int'), NUMBERS))).toEqual([]);
    });

    it('accepts the same booleans', async () => {
      expect(await unknownDifferences(eachWith(namesOf('boolean'), SWITCHES))).toEqual([]);
    });

    it('accepts the same keywords', async () => {
      expect(await unknownDifferences(eachWith([...namesOf('choice'), ...namesOf('list')], WORDS))).toEqual(
        [],
      );
    });

    it('accepts the same member and server names', async () => {
      expect(await unknownDifferences(eachWith(['consumer.id'], MEMBER_NAMES))).toEqual([]);
      expect(await unknownDifferences(eachWith(['zookeeper.connect'], SERVERS))).toEqual([]);
    });

    it('accepts the same combinations and derives the same defaults from them', async () => {
      expect(await unknownDifferences(COMBINATIONS)).toEqual([]);
    });

    it.each(['group.id', 'client.id'] as const)(
      'allows only letters, digits, ".", "_" and "-" in %s',
      async (name) => {
        const wrong = BAD_CHARACTERS.map((character) => `Is${character}illegal`);
        const atTheEnds = BAD_CHARACTERS.flatMap((character) => [character, `x${character}`]);
        const all = [...wrong, ...atTheEnds, ...GOOD_NAMES, '', '.', '..'];
        expect(await unknownDifferences(eachWith([name], all))).toEqual([]);
        const taken = [...wrong, ...GOOD_NAMES].filter(
          (value) => !('refused' in ourResponse(fileOf({ ...REQUIRED, [name]: value }))),
        );
        expect(taken).toEqual(GOOD_NAMES);
      },
    );
  });

  it('differs from ours in every way that KNOWN_DIFFERENCES lists', () => {
    expect(KNOWN_DIFFERENCES.filter((difference) => !met.has(difference)).map(({ why }) => why)).toEqual([]);
  });
});

describe('java.util.Properties', () => {
  /** A logical line that starts with a lone backslash. We refuse it; the regex also matches a continuation line. */
  const LONE_BACKSLASH = /(?:^|[\r\n])[ \t\f]*\\(?:[\r\n]|$)/;
  const PIECES = [
    ...[
      '\\',
      '\\',
      '\\\n',
      '\\\r\n',
      '\n',
      '\r',
      '\r\n',
      ' ',
      '\t',
      '\f',
      '=',
      ':',
      '#',
      '!',
      'a',
      'key',
      'u',
      '0',
      'é',
    ],
    ...[
      '\\u00e9',
      '\\u003D',
      '\\u12',
      '\\u',
      '\\n',
      '\\t',
      '\\f',
      '\\r',
      '\\q',
      '\\=',
      '\u00a0',
      '\u0085',
      'ÿ',
    ],
  ];
  const FILES = 3000;

  function ourProperties(text: string): object {
    try {
      return Object.fromEntries([...parsePropertiesText(text).properties].sort());
    } catch (error) {
      if (!(error instanceof PropertiesSyntaxError)) throw error;
      return { refused: true };
    }
  }

  it('reads the same names and values from generated files as we do, and refuses the same files', async () => {
    await using oracle = await ConfigOracle.start('0.8.2.2');
    const random = randomOf(20_060_523);
    const counts = { same: 0, refused: 0, leftOut: 0 };
    for (let n = 0; n < FILES; n++) {
      const length = 1 + Math.floor(random() * 16);
      const pieces = Array.from({ length }, () => PIECES[Math.floor(random() * PIECES.length)] ?? '');
      const text = pieces.join('');
      const ours = ourProperties(text);
      if ('refused' in ours && LONE_BACKSLASH.test(text)) {
        counts.leftOut += 1;
        continue;
      }
      const response = await oracle.load(Buffer.from(text, 'latin1'));
      const theirs = 'refused' in response ? { refused: true } : Object.fromEntries([...response].sort());
      expect({ text, properties: ours }).toEqual({ text, properties: theirs });
      counts['refused' in ours ? 'refused' : 'same'] += 1;
    }
    expect(counts.same).toBeGreaterThan(FILES / 3);
    expect(counts.refused).toBeGreaterThan(FILES / 10);
    report(
      `java.util.Properties: ${counts.same} files read identically, ${counts.refused} refused by both, ` +
        `${counts.leftOut} skipped because a line starts with a lone backslash`,
    );
  });
});
