/**
 * Re-exports the library classes that normally have one instance per process. The simulation patches them to give each
 * member its own instance. When `--commit` tests the library at another Git commit, the bundler resolves these exports
 * to that commit too. Otherwise the simulation would patch classes that the members do not use.
 */
export { ExitWarnings } from '../../../../lib/common/ExitWarnings';
export { NameLookUps } from '../../../../lib/common/NameLookUps';
export { TimeSlicer } from '../../../../lib/stream/TimeSlicer';
