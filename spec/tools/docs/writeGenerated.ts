import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { writePage } from '../matrix/resultsFile';
import { configurationMarkdown } from './configurationMarkdown';
import { connectorConfigSource } from './connectorConfigSource';

const ROOT = path.join(__dirname, '../../..');

/**
 * `npm run docs`: generates configuration.md and ConnectorConfig.ts from the setting definitions in lib/config, and
 * compatibility.md from the results of the compatibility tests.
 */
writeFileSync(path.join(ROOT, 'docs/reference/configuration.md'), configurationMarkdown());
writeFileSync(path.join(ROOT, 'lib/config/ConnectorConfig.ts'), connectorConfigSource());
writePage();
