// Scrolls the list of pages, and only that list, to the page that is shown.
'use strict';

const pages = document.getElementById('pages');
const shown = pages?.querySelector('[aria-current]');
if (pages && shown instanceof HTMLElement) pages.scrollTop = shown.offsetTop - pages.clientHeight / 2;
