/** The part of this package that the bench uses. It is not installed at the root. */
declare module 'kafkajs-snappy' {
  const codec: () => unknown;
  export default codec;
}
