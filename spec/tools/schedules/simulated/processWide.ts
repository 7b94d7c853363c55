/**
 * The library's classes that have one shared instance per process. The simulation gives each member its own instance
 * instead. With `--commit`, the bundler takes these classes from that Git commit, so that the simulation patches the
 * same classes that the members use.
 */
export { ExitWarnings } from '../../../../lib/common/ExitWarnings';
export { NameLookUps } from '../../../../lib/common/NameLookUps';
export { EventLoopTurn } from '../../../../lib/stream/EventLoopTurn';
