import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

import type { CapturedTopic } from '../../tools/capture/captured';
import { readResponse } from './readResponse';
import type { Sample } from './sampleResponses';

const FOLDER = path.resolve(__dirname, '../../fixtures/fetch');

/** Reads all files of captured Fetch responses in spec/fixtures/fetch. */
export function capturedTopics(): CapturedTopic[] {
  return readdirSync(FOLDER)
    .filter((file) => file.endsWith('.json'))
    .sort()
    .map((file) => JSON.parse(readFileSync(path.join(FOLDER, file), 'utf8')) as CapturedTopic);
}

/** Returns the Fetch responses that were captured from real brokers, for each Fetch version and codec. */
export function capturedResponses(): Sample[] {
  return capturedTopics().flatMap(({ kafka, topic, captures }) =>
    captures.flatMap(({ fetchVersions, offset, body }) =>
      fetchVersions.map((version): Sample => {
        const response = readResponse(version, Buffer.from(body, 'base64'));
        return { name: `Kafka ${kafka}, ${topic}: Fetch v${version} at ${offset}`, response };
      }),
    ),
  );
}
