import {Items} from './items.js';
import {Live} from './live.js';
import {named} from './name.js';
import {preferred, Speech} from './words.js';

// The embeddable widget for other sites: a list of links to the most popular pages.
const address = new URL(location.href);
const {language, words} = new Speech(preferred(address));
const list = document.getElementById('pages'), notice = document.getElementById('notice');

document.documentElement.lang = language;
document.documentElement.dataset.theme = address.searchParams.get('theme') ?? '';
document.title = words.title;

const items = new Items(list, (page) => {
  const element = document.createElement('li');
  element.title = page.page; // a long ID is cut off
  element.append(named(page, '_top'));
  return {element};
});

new Live((kind, what) => {
  if (kind === 'top') items.arrange(what.pages);
  const reason = kind === 'top' ? 'none' : {400: 'unknown', 409: 'missing'}[what?.code] ?? 'connecting';
  // A stale list is better than none, so show a notice only if the list is empty.
  notice.textContent = list.children.length ? '' : words[reason];
}).show(address.searchParams.get('view') ?? 'today');
