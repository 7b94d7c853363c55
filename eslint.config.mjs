import eslint from '@eslint/js';
import jest from 'eslint-plugin-jest';
import node from 'eslint-plugin-n';
import prettier from 'eslint-config-prettier';
import tseslint from 'typescript-eslint';

export default tseslint.config(
  { ignores: ['dist/', '**/build/', 'node_modules/', 'coverage/', 'spec/package/fixture/'] },
  {
    files: ['**/*.ts'],
    extends: [eslint.configs.recommended, ...tseslint.configs.strictTypeChecked],
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      // Slow, and erasableSyntaxOnly forbids enums of our own.
      '@typescript-eslint/no-unsafe-enum-assignment': 'off',
      '@typescript-eslint/prefer-promise-reject-errors': ['error', { allowThrowingUnknown: true }],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
    },
  },
  {
    // The types are those of the newest Node 20; package.json promises the oldest. What is ignored has a fallback.
    files: ['lib/**/*.ts'],
    ignores: ['lib/cli/monitor/page/**'],
    plugins: { n: node },
    rules: {
      'n/no-unsupported-features/node-builtins': [
        'error',
        { ignores: ['zlib.crc32', 'zlib.zstdDecompressSync'] },
      ],
      'no-restricted-properties': [
        'error',
        { object: 'AbortSignal', property: 'any', message: 'There is none before Node 20.3.' },
      ],
    },
  },
  {
    // The page's types reach those of Node, but it runs in a browser. Names that users control must stay text.
    files: ['lib/cli/monitor/page/**/*.ts'],
    rules: {
      'no-restricted-globals': ['error', 'Buffer', 'process', 'require', 'setImmediate', '__dirname'],
      'no-restricted-properties': [
        'error',
        ...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map((property) => ({ property })),
      ],
    },
  },
  {
    files: ['spec/**/*.spec.ts'],
    extends: [jest.configs['flat/recommended']],
    rules: { 'jest/no-standalone-expect': 'off' },
  },
  {
    files: ['spec/browser/*.spec.ts'],
    rules: { 'jest/expect-expect': ['warn', { assertFunctionNames: ['expect', 'expectTexts'] }] },
  },
  prettier,
);
