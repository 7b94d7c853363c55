import type { MemberKind } from './memberKinds';

interface SettingBase {
  /** Markdown for the documentation: what the setting does, and when to change it. */
  readonly doc: string;
  /** Where the setting is defined: a class of the JVM, or this package. */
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
  /** The name of the same setting in the Java consumer. Both names work in all groups. */
  readonly javaName?: string;
  /** Its name in librdkafka, which counts only where the setting is needed and missing. */
  readonly librdkafkaName?: string;
  /** The kinds of member that it applies to. In others, its value is not even checked. Default: all. */
  readonly kinds?: readonly MemberKind[];
  /** A boolean setting. Unless it is true, this one has no effect and is not checked. Null counts as not given. */
  readonly needs?: string;
  /** A blank text or null counts as not given. */
  readonly emptyIsUnset?: true;
}

/** The default is a part of another setting's value, or all of it, within these limits. */
export interface DefaultFrom {
  readonly from: string;
  readonly dividedBy?: number;
  readonly atLeast?: number;
  readonly atMost?: number;
}

/** The default is this text. */
export interface DefaultText {
  readonly text: string;
}

interface IntRules {
  readonly min: number;
  readonly default: number | DefaultFrom;
  /** Another setting, which must not be greater than this one. */
  readonly notBelow?: string;
  /** If that setting is greater, it is lowered to this one instead of being an error. */
  readonly lowersOther?: true;
  /** Another setting, which must be greater than this one. */
  readonly below?: string;
  /** Smaller values are accepted, but count as this one. */
  readonly raisedTo?: number;
  /** Java reads it as a long. Values beyond an int are accepted, but count as the largest int. */
  readonly isLong?: true;
}

export interface IntSetting extends SettingBase, IntRules {
  readonly type: 'int';
  readonly unit?: 'ms' | 'bytes';
  readonly inCoordinatorGroups?: Partial<IntRules>;
}

/** The default is whether another setting has this value. */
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
  /** `required`: there is no default; `generated`: a new value for each connector; `none`: no value. */
  readonly default: 'required' | 'generated' | 'none' | DefaultFrom | DefaultText;
  /** Describes valid values, for messages and documentation. */
  readonly expected: string;
  /** What is wrong with the text; undefined if it is valid. */
  readonly problem: (text: string) => string | undefined;
}

export interface StringSetting extends SettingBase, StringRules {
  readonly type: 'string';
  /** No message may show any part of the value, so `problem` must not quote it. */
  readonly secret?: true;
  /** The value is a secret if it contains an "@", because some users write `user:password@` as in a URL. */
  readonly secretWithAt?: true;
  /** The text is a list with commas, so programs may also give an array of strings. */
  readonly takesArray?: true;
  readonly inCoordinatorGroups?: Partial<StringRules>;
}

interface ChoiceRules {
  readonly choices: readonly string[];
  /** One of the choices, or `none` for no value. */
  readonly default: string;
}

interface ChoiceWords {
  /** Other words for the choices. */
  readonly synonyms?: Readonly<Record<string, string>>;
  /** What to say about common wrong values, in upper or lower case. Of a value with a colon, the part before it counts. */
  readonly hints?: Readonly<Record<string, string>>;
}

export interface ChoiceSetting extends SettingBase, ChoiceRules, ChoiceWords {
  readonly type: 'choice';
  readonly ignoreCase?: true;
  /** One more choice, which is a fixed prefix with an argument after it. */
  readonly prefixed?: {
    readonly prefix: string;
    /** Describes valid arguments, for messages and documentation. */
    readonly expected: string;
    /** What is wrong with the argument; undefined if it is valid. */
    readonly problem: (argument: string) => string | undefined;
  };
  readonly inCoordinatorGroups?: Pick<ChoiceRules, 'default'>;
}

/** An ordered list of choices, separated by commas. Words that are no choice are dropped if others are left. */
export interface ListSetting extends SettingBase, ChoiceRules, ChoiceWords {
  readonly type: 'list';
  /** The list must have exactly one element. */
  readonly isSingle: boolean;
  readonly inCoordinatorGroups?: Pick<ListSetting, 'isSingle' | 'choices'> & ChoiceWords;
}

export type Setting = IntSetting | BooleanSetting | StringSetting | ChoiceSetting | ListSetting;

/** Settings by name. */
export type Settings = Readonly<Record<string, Setting>>;

/** The type of a checked value. */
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
