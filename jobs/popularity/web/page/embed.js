import {Live} from './live.js';
import {named} from './name.js';
import {preferred, Speech} from './words.js';

// The embeddable widget for other sites: a list of links to the most popular pages.
const address = new URL(location.href);
const {language, words} = new Speech(preferred(address));
const list = document.getElementById('pages'), notice = document.getElementById('notice');

document.documentElement.lang = language;
document.title = words.title;

function show(pages) {
  const order = JSON.stringify(pages.map((p) => p.page));
  if (list.dataset.order === order) return; // do not replace links that the user may be about to click
  list.dataset.order = order;
  list.replaceChildren(...pages.map((page) => {
    const item = document.createElement('li');
    item.append(named(page, '_top'));
    return item;
  }));
}

new Live((kind, what) => {
  if (kind === 'top') show(what.pages);
  // A stale list is better than none, so show a notice only if the list is empty.
  notice.textContent = list.children.length ? '' : kind === 'top' ? words.none : words[what?.code === 409 ? 'missing' : 'connecting'];
}).show(address.searchParams.get('view') ?? 'today');
