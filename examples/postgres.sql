-- The tables of postgres.ts and postgresWriter.ts.

-- Where each partition continues. It changes only in the transaction that stores the messages before it.
CREATE TABLE positions (
  group_id text,
  topic text,
  partition integer,
  next_offset bigint NOT NULL DEFAULT 0,
  PRIMARY KEY (group_id, topic, partition)
);

-- Your results. They need no unique key. The partition and offset only serve to find the rows that a replay must delete.
CREATE TABLE orders (
  id text NOT NULL,
  amount numeric NOT NULL,
  partition integer NOT NULL,
  message_offset bigint NOT NULL
);

-- Messages that the database has refused, with their original bytes. The rows name no group, so give each
-- group that reads the same topic a schema of its own.
CREATE TABLE rejected_messages (
  topic text NOT NULL,
  partition integer NOT NULL,
  message_offset bigint NOT NULL,
  key bytea,
  value bytea,
  error text NOT NULL
);
