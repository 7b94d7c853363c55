/**
 * Properties of Java's ConsumerConfig (Kafka 0.9 to 4.4) that this client does not need, each with the reason. They
 * cause no warning. A trailing `*` matches any suffix.
 */
export const NOT_NEEDED: ReadonlyMap<string, string> = new Map([
  ['key.deserializer', 'Pass a `keyDecoder` to `createMessageStreams`.'],
  ['value.deserializer', 'Pass a `valueDecoder` to `createMessageStreams`.'],
  ['allow.auto.create.topics', 'This client never creates topics.'],
  ['check.crcs', 'Checksums are always checked.'],
  ['bootstrap.resolve.timeout.ms', '`request.timeout.ms` includes looking up the host.'],
  ['socket.connection.setup.timeout.ms', '`request.timeout.ms` applies to connecting, too.'],
  ['socket.connection.setup.timeout.max.ms', '`request.timeout.ms` applies to connecting, too.'],
  ['reconnect.backoff.ms', '`retry.backoff.ms` applies to connecting, too.'],
  ['reconnect.backoff.max.ms', '`retry.backoff.ms` applies to connecting, too.'],
  ['retry.backoff.max.ms', 'The maximum backoff is fixed.'],
  [
    'socket.keepalive.enable',
    'This librdkafka property is not needed, because request timeouts detect a dead connection.',
  ],
  ['send.buffer.bytes', 'A consumer sends only small requests, so the buffer size does not matter.'],
  ['metadata.cluster.check.enable', 'The client always checks the cluster id that a broker reports.'],
  [
    'metadata.recovery.*',
    'The client always returns to `bootstrap.servers` if it cannot reach the other brokers.',
  ],
  ['auto.include.jmx.reporter', 'There is no JMX in Node.'],
  ['enable.metrics.push', 'This client sends no metrics to brokers.'],
  ['metric.reporters', 'Read metrics with `metrics()`, or export them with `registerMetrics`.'],
  ['metrics.*', 'Read metrics with `metrics()`, or export them with `registerMetrics`.'],
  ['share.*', 'They apply only to share groups.'],
  ['internal.throw.on.fetch.stable.offset.unsupported', 'Only Kafka Streams uses it.'],
  ['sasl.kerberos.kinit.cmd', 'This client never runs kinit. With a keytab, it gets its tickets by itself.'],
  [
    'sasl.kerberos.min.time.before.relogin',
    'With a keytab, the client gets a new ticket whenever it needs one.',
  ],
  ['sasl.kerberos.ticket.renew.*', 'With a keytab, the client gets a new ticket whenever it needs one.'],
  ['sasl.login.connect.timeout.ms', 'Getting a token from the endpoint has a fixed timeout of 9 s in total.'],
  ['sasl.login.read.timeout.ms', 'Getting a token from the endpoint has a fixed timeout of 9 s in total.'],
  [
    'sasl.login.refresh.*',
    'When the client logs in, it requests a new OAuth token if the current one is close to expiry.',
  ],
  [
    'sasl.login.retry.*',
    'A request for a token is retried with a built-in backoff, but only after a network error or the HTTP status 408, 429 or 5xx.',
  ],
  [
    'sasl.oauthbearer.*',
    'Only those with their own section on this page are used. To log in with a JWT assertion, fetch the token yourself, and pass the constructor option `sasl: oauthBearer(yourFunction)`.',
  ],
]);

/**
 * Properties of the JVM connector and the Java clients that this client does not support. Each maps to the consequence
 * of ignoring it, or to an empty string if that is obvious.
 */
export const NOT_SUPPORTED: ReadonlyMap<string, string> = new Map([
  [
    'client.dns.lookup',
    "the client always works as with use_all_dns_ips, and TLS and Kerberos check the names as they are written, so list the brokers' own names in bootstrap.servers instead of an alias",
  ],
  ['interceptor.classes', 'messages are delivered as they are stored'],
  [
    'internal.leave.group.on.close',
    'this member leaves the group at shutdown, unless it has a group.instance.id',
  ],
  ...[
    'mirror.consumer.numthreads',
    'mirror.topics.blacklist',
    'mirror.topics.whitelist',
    'sasl.client.callback.handler.class',
    'sasl.login.callback.handler.class',
    'sasl.login.class',
    'security.providers',
    'ssl.engine.factory.class',
    'ssl.keymanager.algorithm',
    'ssl.protocol',
    'ssl.provider',
    'ssl.secure.random.implementation',
    'ssl.trustmanager.algorithm',
  ].map((name) => [name, ''] as const),
]);
