import { guarded, silentLogger, type Logger } from '../../../lib/common/logger';

describe('the logger of the application', () => {
  it.each([null, {}, { warn: () => undefined }, { ...silentLogger, info: 'text' }])(
    'is rejected if a method is missing: %p',
    (logger) => {
      expect(() => guarded(logger as unknown as Logger)).toThrow(
        expect.objectContaining({ code: 'CONFIG_INVALID' }) as Error,
      );
    },
  );

  it('is called with the same arguments, and may throw', () => {
    const lines: unknown[] = [];
    const logger = guarded({
      ...silentLogger,
      info: (...line: unknown[]) => lines.push(line),
      warn: () => {
        throw new Error('disk full');
      },
    });
    logger.info('hello', { a: 1 });
    logger.info('nothing more'); // which a console would print as "undefined"
    logger.warn('never mind');
    expect(lines).toEqual([['hello', { a: 1 }], ['nothing more']]);
  });

  it('is called once more, without the fields, if it throws', () => {
    const lines: unknown[] = [];
    const warn = (...line: unknown[]): void => {
      lines.push(line);
      throw new Error('disk full');
    };
    guarded({ ...silentLogger, warn }).warn('hello', { a: 1 });
    expect(lines).toEqual([['hello', { a: 1 }], ['hello']]);
  });
});
