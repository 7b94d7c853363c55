import { ConnectorError } from '../../../../lib';
import { GroupAdmin } from '../../../../lib/admin';
import { GROUP, type CommandPlan, type Settings } from '../plan/Schedule';
import { recordingLogger, type Recorder } from './recordEvents';

/** Runs a migration command, as `zkconsumer migrate` does. During faults, the command may be refused or fail. */
export async function runCommand(
  { kind, waitMs, settings }: CommandPlan & { readonly settings: Settings },
  record: Recorder,
): Promise<void> {
  const admin = new GroupAdmin(settings, { logger: recordingLogger(record) });
  const options = waitMs === null ? {} : { waitMs };
  try {
    if (kind === 'switch') await admin.switchToCoordinator(GROUP, options);
    if (kind === 'back') await admin.switchToZookeeper(GROUP, options);
    if (kind === 'finish') await admin.finishMigration(GROUP);
    record({ type: 'command done' });
  } catch (error) {
    if (!ConnectorError.is(error)) throw error;
    record({ type: 'log', text: `${kind}: ${error.code}: ${error.message}` });
  }
}
