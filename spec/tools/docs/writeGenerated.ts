import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { writePage } from '../matrix/resultsFile';
import { configurationMarkdown } from './configurationMarkdown';
import { connectorConfigSource } from './connectorConfigSource';

const ROOT = path.join(__dirname, '../../..');

/**
 * `npm run docs`: generates the files that derive from the table of settings and from the compatibility test results.
 */
writeFileSync(path.join(ROOT, 'docs/reference/configuration.md'), configurationMarkdown());
writeFileSync(path.join(ROOT, 'lib/config/ConnectorConfig.ts'), connectorConfigSource());
writePage();
