import { errorText } from '../../../lib/common/errorText';
import { HELP, optionsOf } from './options';
import { soak } from './soak';

async function main(): Promise<number> {
  let options;
  try {
    options = optionsOf(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${errorText(error)}\n\n${HELP}`);
    return 2;
  }
  if (options.help) {
    process.stdout.write(HELP);
    return 0;
  }
  const failures = await soak(options.minutes);
  console.log(
    failures.length === 0 ? '\nPassed: no figure has grown.' : ['\nFailed:', ...failures].join('\n  '),
  );
  return failures.length === 0 ? 0 : 1;
}

void main().then((code) => (process.exitCode = code));
