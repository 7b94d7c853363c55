import { MUTATIONS } from './mutations';

/** Prints a table of the faults, each with the spec file that notices it. */
const rows = MUTATIONS.map(({ fault, spec }) => `| ${fault} | \`spec/${spec.file}\` |\n`);
process.stdout.write(['| fault | noticed by |\n', '| --- | --- |\n', ...rows].join(''));
