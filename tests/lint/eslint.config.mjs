import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { files: ['io/services/web/**', 'deploy/site/**'], languageOptions: { globals: globals.browser } },
  { ignores: ['io/services/web/**', 'deploy/site/**'], languageOptions: { globals: globals.node } },
  // These names don't say what a variable holds. "words" is missing because table columns (ui.js) have such a property.
  {
    files: ['io/services/web/pages/**'],
    rules: {
      'id-denylist': ['error', 'one', 'given', 'wanted', 'place', 'shown', 'survey', 'patience', 'question', 'wish', 'asked', 'mistake'],
    },
  },
  // Tests have functions that they send to a browser.
  { files: ['tests/**'], languageOptions: { globals: globals.browser } },
];
