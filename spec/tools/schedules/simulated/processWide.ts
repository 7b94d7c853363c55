/**
 * The package's classes that have one instance per process. The simulation replaces that instance with one for each
 * member. With `--commit`, the bundler takes them from that commit, so that the replacement reaches the members' code.
 */
export { ExitWarnings } from '../../../../lib/common/ExitWarnings';
export { NameLookUps } from '../../../../lib/common/NameLookUps';
export { EventLoopTurn } from '../../../../lib/stream/EventLoopTurn';
