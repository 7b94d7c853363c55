import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export type S3Action = 'put' | 'create' | 'part' | 'complete' | 'abort';

function actionOf(method: string | undefined, isOfUpload: boolean): S3Action {
  if (method === 'DELETE') return 'abort';
  if (method === 'PUT') return isOfUpload ? 'part' : 'put';
  return isOfUpload ? 'complete' : 'create';
}

/** Answers the requests of an upload to S3 on the loopback interface. It checks no signatures. */
export class S3StandIn implements AsyncDisposable {
  /** The finished objects, by their path. */
  readonly objects = new Map<string, Buffer>();
  /** The parts of each unfinished upload, by their number. */
  readonly uploads = new Map<string, Buffer[]>();
  readonly actions: S3Action[] = [];
  /** Requests of this kind get the status 403. */
  denied: S3Action | null = null;
  /** Requests of this kind get no response. */
  ignored: S3Action | null = null;
  /** The responses to parts wait for this. */
  partsHeld: Promise<unknown> = Promise.resolve();
  readonly #server = createServer((request, response) => {
    this.#answer(request, response).catch(() => response.destroy());
  });

  static async start(): Promise<S3StandIn> {
    const s3 = new S3StandIn();
    await once(s3.#server.listen(0, '127.0.0.1'), 'listening');
    return s3;
  }

  /** With these, the SDK looks up neither a region nor credentials, and contacts no other host. */
  get clientOptions(): object {
    return {
      endpoint: `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`,
      forcePathStyle: true,
      region: 'us-east-1',
      defaultsMode: 'legacy',
      credentials: { accessKeyId: 'made-up', secretAccessKey: 'made-up' },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close().closeAllConnections();
    await once(this.#server, 'close');
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1');
    const id = searchParams.get('uploadId') ?? randomUUID();
    const action = actionOf(request.method, searchParams.has('uploadId'));
    const body = await buffer(request);
    this.actions.push(action);
    if (action === this.ignored) return;
    if (action === 'part') await this.partsHeld;
    if (action === this.denied) {
      response.writeHead(403).end('<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>');
      return;
    }
    const parts = this.uploads.get(id) ?? [];
    response.setHeader('ETag', `"${randomUUID()}"`);
    switch (action) {
      case 'put':
        this.objects.set(pathname, body);
        break;
      case 'create':
        this.uploads.set(id, parts);
        response.write(
          `<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`,
        );
        break;
      case 'part':
        parts[Number(searchParams.get('partNumber'))] = body;
        break;
      case 'complete': {
        const listed = [...String(body).matchAll(/<PartNumber>(\d+)/g)];
        this.objects.set(
          pathname,
          Buffer.concat(listed.flatMap(([, number]) => parts[Number(number)] ?? [])),
        );
        this.uploads.delete(id);
        response.write('<CompleteMultipartUploadResult></CompleteMultipartUploadResult>');
        break;
      }
      case 'abort':
        this.uploads.delete(id);
    }
    response.end();
  }
}
