import {Items} from './items.js';
import {named} from './name.js';
import {draw} from './spark.js';

const svg = 'http://www.w3.org/2000/svg';
const parts = ['clicks', 'stay', 'likes'];

// The period over which rank changes are shown.
const minute = 60_000;

// put sets an element's text only if it has changed, to preserve selections and screen reader position.
function put(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

function make(name, className, ...children) {
  const element = document.createElement(name);
  if (className) element.className = className;
  element.append(...children);
  return element;
}

function draft(name, className, attributes) {
  const element = document.createElementNS(svg, name);
  element.setAttribute('class', className);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  return element;
}

// Row displays one page. User input is always set as text, never as markup.
class Row {
  constructor(page) {
    this.rank = make('b');
    this.move = make('span', 'move');
    this.bar = draft('svg', 'bar', {'aria-hidden': 'true'});
    this.rects = parts.map((part) => draft('rect', part, {height: '100%', y: 0}));
    this.bar.append(...this.rects);
    this.parts = make('span', 'parts');
    this.popularity = make('b');
    this.line = draft('svg', 'line', {viewBox: '0 0 100 20', preserveAspectRatio: 'none', role: 'img'});
    const head = make('th', '', named(page), this.bar, this.parts);
    head.scope = 'row';
    this.element = make('tr', '', make('td', '', this.rank, this.move), head, make('td', '', this.popularity, this.line));
  }

  show(page, place, most, speech) {
    put(this.rank, String(place));
    put(this.popularity, speech.number(page.popularity));
    put(this.parts, parts.map((part) => `${speech.words[part]} ${speech.number(page[part])}`).join(' · '));
    // A negative contribution shortens the bar and gets no segment.
    const length = 100 * Math.max(0, Number(page.popularity)) / most;
    const shares = parts.map((part) => Math.max(0, Number(page[part])));
    const all = shares.reduce((a, b) => a + b, 0) || 1;
    let x = 0;
    this.rects.forEach((rect, i) => {
      const width = length * shares[i] / all;
      rect.setAttribute('x', x.toFixed(2) + '%');
      rect.setAttribute('width', width.toFixed(2) + '%');
      x += width;
    });
  }

  // moved shows the rank change. by is the number of places gained, or null for a new page.
  moved(by, {words}) {
    const kind = by === null ? 'new' : by > 0 ? 'up' : by < 0 ? 'down' : '';
    this.move.className = 'move ' + kind;
    put(this.move, {new: '●', up: `▲${by}`, down: `▼${-by}`, '': ''}[kind]);
    this.move.title = {new: words.new, up: words.up(by), down: words.down(-by), '': ''}[kind];
  }

  past(minutes, speech) {
    this.line.classList.toggle('unknown', !minutes);
    if (!minutes) return;
    draw(this.line, minutes);
    this.line.setAttribute('aria-label', speech.words.past(speech.number(Math.min(...minutes)), speech.number(Math.max(...minutes))));
  }
}

// Table displays a ranking and the rank changes over the last minute.
export class Table {
  constructor(body) {
    this.rows = new Items(body, (page) => new Row(page));
    this.forget();
  }

  // forget clears the rank history when the view changes, because ranks are not comparable across views.
  forget() { this.before = []; }

  // note adds a newly received ranking to the rank history.
  note(pages) {
    const now = Date.now();
    while (this.before.length > 1 && now - this.before[1].at >= minute) this.before.shift();
    this.before.push({at: now, order: pages.map((p) => p.page)});
  }

  show(pages, histories, speech) {
    const then = this.before[0]?.order ?? [];
    const most = Math.max(...pages.map((p) => Number(p.popularity)), 1e-9);
    const rows = this.rows.arrange(pages);
    pages.forEach((page, i) => {
      const row = rows[i], was = then.indexOf(page.page);
      row.show(page, i + 1, most, speech);
      row.moved(was < 0 ? null : was - i, speech);
      row.past(histories.of(page.page), speech);
    });
  }
}
