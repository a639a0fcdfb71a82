import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { files: ['io/services/web/**', 'deploy/site/**'], languageOptions: { globals: globals.browser } },
  { ignores: ['io/services/web/**', 'deploy/site/**'], languageOptions: { globals: globals.node } },
  // Tests have functions that they send to a browser.
  { files: ['tests/**'], languageOptions: { globals: globals.browser } },
];
