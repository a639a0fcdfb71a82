// Searches the manual with lunr. `sections` comes from hooks.py, and has the text below each heading.
'use strict';

/** @typedef {{location: string, page: string, title: string, text: string}} Section */
/** @typedef {{ref: number, matchData: {metadata: object}}} Match */
/** @type {{lunr: any, sections: Section[]}} */
const {lunr, sections} = /** @type {any} */ (globalThis);

const RESULTS_MAX = 30;
const EXCERPT_LENGTH = 240;

// Names such as PATRONUS_PEER_ADDR stay whole.
lunr.tokenizer.separator = /\W+/;
const index = lunr(/** @this {any} */ function () {
  this.field('title', {boost: 5});
  this.field('page', {boost: 2});
  this.field('text');
  // Most readers need a guide before the reference.
  sections.forEach((section, id) => this.add({...section, id}, {boost: section.location.startsWith('reference/') ? 1 : 2}));
});

/**
 * Returns the sections that have all of the words. If there are none, any word, or the beginning of a word, is enough.
 * @param {string[]} words
 * @returns {Match[]}
 */
function find(words) {
  const withAll = index.query((/** @type {any} */ query) => query.term(words, {presence: lunr.Query.presence.REQUIRED}));
  if (withAll.length > 0) return withAll;
  return index.query((/** @type {any} */ query) =>
    query.term(words).term(words, {wildcard: lunr.Query.wildcard.TRAILING, usePipeline: false}));
}

/** @param {string} name @param {object} properties @param {...(Node | string)} children */
function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

/** @param {string} text @param {string[]} stems */
function excerpt(text, stems) {
  const pattern = new RegExp(`\\b((?:${stems.join('|')})\\w*)`, 'i');
  const start = text.lastIndexOf(' ', text.search(pattern) - EXCERPT_LENGTH / 4) + 1;
  const pieces = text.slice(start, start + EXCERPT_LENGTH).split(pattern);
  const marked = pieces.map((piece, i) => (i % 2 === 1 ? element('mark', {}, piece) : piece));
  return element('p', {}, start > 0 ? '… ' : '', ...marked, start + EXCERPT_LENGTH < text.length ? ' …' : '');
}

/** @param {Match} match */
function result({ref, matchData}) {
  const {location, page, title, text} = sections[ref];
  const link = element('a', {href: location}, title === page ? page : `${page} › ${title}`);
  return element('li', {}, link, excerpt(text, Object.keys(matchData.metadata)));
}

/** @param {string} typed */
function show(typed) {
  const words = lunr.tokenizer(typed).filter(lunr.stopWordFilter).map(String);
  const found = words.length > 0 ? find(words) : [];
  document.getElementById('summary')?.replaceChildren(
    words.length > 0 ? `Sections found: ${found.length}` : 'Enter a search term.');
  document.getElementById('results')?.replaceChildren(...found.slice(0, RESULTS_MAX).map(result));
}

const field = /** @type {HTMLInputElement} */ (document.querySelector('input[name=q]'));
field.value = new URLSearchParams(location.search).get('q') ?? '';
field.addEventListener('input', () => {
  // The browser's Back button then returns to these results.
  history.replaceState(null, '', `?${new URLSearchParams({q: field.value})}`);
  show(field.value);
});
field.focus();
show(field.value);
