/** `prepublishOnly`: stops `npm publish` in a clone. npm runs no scripts when it publishes a tarball. */
console.error(
  'Publishing the clone would give every user all dependencies of kafka-node, and a native build.',
);
console.error('Run "npm run tarball", and pass the file that it writes to "npm publish".');
process.exitCode = 1;
