import type { MemberKind } from './memberKinds';

interface SettingBase {
  /** Markdown for the documentation: what the setting does, and when to change it. */
  readonly doc: string;
  /** Where the setting comes from: the JVM class that defines it, or this package if the JVM clients do not have it. */
  readonly source:
    | 'kafka.consumer.ConsumerConfig'
    | 'kafka.utils.ZKConfig'
    | 'kafka.server.KafkaConfig'
    | 'org.apache.kafka.clients.CommonClientConfigs'
    | 'org.apache.kafka.clients.consumer.ConsumerConfig'
    | 'org.apache.kafka.common.config.SaslConfigs'
    | 'org.apache.kafka.common.config.SslConfigs'
    | 'org.apache.zookeeper.client.ZKClientConfig'
    | 'this package';
  /** The name of the same setting in the Java consumer. Both names work in every kind of group. */
  readonly javaName?: string;
  /**
   * The name of the same setting in librdkafka. This alias is accepted only for a required setting, or for a SASL
   * setting that `security.protocol` uses. The setting's own name takes precedence.
   */
  readonly librdkafkaName?: string;
  /**
   * The `group.membership` modes in which the setting has an effect. In other modes, its value is ignored and not
   * validated. Default: all modes.
   */
  readonly kinds?: readonly MemberKind[];
  /**
   * The name of a boolean setting that switches on the feature that this setting belongs to. While the feature is off,
   * this setting is ignored and not validated. Whether it is on or off, the value null counts as not set.
   */
  readonly needs?: string;
  /** If true, a blank string or null counts as not set. */
  readonly emptyIsUnset?: true;
  /** If true, an invalid value causes only a warning, because the setting may be meant for another client. */
  readonly isLenient?: true;
}

/**
 * A default that is derived from another setting: the value of `from`, divided by `dividedBy`, and clamped to `atLeast`
 * and `atMost`.
 */
export interface DefaultFrom {
  readonly from: string;
  readonly dividedBy?: number;
  readonly atLeast?: number;
  readonly atMost?: number;
}

/**
 * A literal default for a string setting. The text is wrapped in an object because plain strings in a `default` field
 * are keywords, such as `'none'` and `'required'`.
 */
export interface DefaultText {
  readonly text: string;
}

interface IntRules {
  readonly min: number;
  readonly default: number | DefaultFrom;
  /** The name of another setting whose value is the minimum for this one. */
  readonly notBelow?: string;
  /**
   * Decides what happens if this setting is less than the setting named in `notBelow`. Normally that is an error. If
   * this flag is true, the other setting is lowered to the value of this one instead.
   */
  readonly lowersOther?: true;
  /** The name of another setting whose value must be greater than this one. */
  readonly below?: string;
  /** Valid values below this number are raised to it. */
  readonly raisedTo?: number;
  /**
   * True if Java reads the setting as a long. Values above the largest 32-bit integer are accepted, and capped at it.
   */
  readonly isLong?: true;
}

export interface IntSetting extends SettingBase, IntRules {
  readonly type: 'int';
  readonly unit?: 'ms' | 'bytes';
  readonly inCoordinatorGroups?: Partial<IntRules>;
}

/** A default that is true if the setting named in `trueIf` has the value `is`, and false otherwise. */
export interface DefaultTrueIf {
  readonly trueIf: string;
  readonly is: string;
}

interface BooleanRules {
  readonly default: boolean | DefaultTrueIf;
}

export interface BooleanSetting extends SettingBase, BooleanRules {
  readonly type: 'boolean';
  readonly inCoordinatorGroups?: BooleanRules;
}

interface StringRules {
  /**
   * The default. `required` means that the user must set a value, `generated` that each connector creates its own, and
   * `none` that the setting stays unset.
   */
  readonly default: 'required' | 'generated' | 'none' | DefaultFrom | DefaultText;
  /** Describes valid values, for messages and documentation. */
  readonly expected: string;
  /** Returns what is wrong with a value, or undefined if it is valid. */
  readonly problem: (text: string) => string | undefined;
}

export interface StringSetting extends SettingBase, StringRules {
  readonly type: 'string';
  /** True if the value is a secret. No message may show any part of it, so `problem` must not quote it. */
  readonly secret?: true;
  /**
   * If true, the value is treated as a secret if it contains an "@". This is meant for server addresses, because some
   * users put `user:password@` in front of the host, as in a URL.
   */
  readonly secretWithAt?: true;
  /** True if the value is a comma-separated list, which programs may also pass as an array of strings. */
  readonly takesArray?: true;
  readonly inCoordinatorGroups?: Partial<StringRules>;
}

interface ChoiceRules {
  readonly choices: readonly string[];
  /** The default: one of the choices, or `none` to leave the setting unset. */
  readonly default: string;
}

interface ChoiceWords {
  /** Maps alternative spellings to the choices that they stand for. */
  readonly synonyms?: Readonly<Record<string, string>>;
  /**
   * Hints for common invalid values, matched case-insensitively. If a value contains a colon, only the part before it
   * is matched.
   */
  readonly hints?: Readonly<Record<string, string>>;
}

export interface ChoiceSetting extends SettingBase, ChoiceRules, ChoiceWords {
  readonly type: 'choice';
  readonly ignoreCase?: true;
  /** An additional choice that consists of a fixed prefix and an argument, such as `by_duration:PT1H`. */
  readonly prefixed?: {
    readonly prefix: string;
    /** Describes valid arguments, for messages and documentation. */
    readonly expected: string;
    /** Returns what is wrong with the argument, or undefined if it is valid. */
    readonly problem: (argument: string) => string | undefined;
  };
  readonly inCoordinatorGroups?: Pick<ChoiceRules, 'default'>;
}

/**
 * A setting whose value is an ordered, comma-separated list of choices. Unsupported items are dropped, as long as a
 * supported one remains.
 */
export interface ListSetting extends SettingBase, ChoiceRules, ChoiceWords {
  readonly type: 'list';
  /** True if the list must have exactly one element. */
  readonly isSingle: boolean;
  readonly inCoordinatorGroups?: Pick<ListSetting, 'isSingle' | 'choices'> & ChoiceWords;
}

export type Setting = IntSetting | BooleanSetting | StringSetting | ChoiceSetting | ListSetting;

/** Settings by name. */
export type Settings = Readonly<Record<string, Setting>>;

/** The type of a setting's value after validation. */
export type ValueOf<S extends Setting> = S extends { default: 'generated' | 'none' }
  ? GivenValueOf<S> | undefined
  : GivenValueOf<S>;

type GivenValueOf<S extends Setting> = S extends { type: 'int' }
  ? number
  : S extends { type: 'boolean' }
    ? boolean
    : S extends { type: 'list'; inCoordinatorGroups: { choices: readonly (infer C)[] } }
      ? readonly C[]
      : S extends { choices: readonly (infer C)[] }
        ? C | (S extends { prefixed: { prefix: infer P extends string } } ? `${P}${string}` : never)
        : string;
