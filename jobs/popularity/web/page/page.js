import {Live} from './live.js';
import {Histories} from './spark.js';
import {Table} from './table.js';
import {languages, preferred, Speech} from './words.js';

const by = (id) => document.getElementById(id);
const address = new URL(location.href);
const table = new Table(by('pages'));
const histories = new Histories(render);
const live = new Live(hear);

let speech, view, top, received, state = 'connecting';

// keep stores a selection in the URL, so that a shared link opens with the same selection.
function keep(key, value) {
  address.searchParams.set(key, value);
  history.replaceState(null, '', address);
}

function speak(language) {
  speech = new Speech(language);
  document.documentElement.lang = language;
  document.title = speech.words.title;
  for (const element of document.querySelectorAll('[data-word]')) element.textContent = speech.words[element.dataset.word];
  const other = languages.find((l) => l !== language);
  by('language').lang = other;
  by('language').textContent = {en: 'English', 'zh-CN': '中文'}[other];
  render();
}

function choose(name) {
  view = name;
  top = undefined;
  state = 'connecting';
  table.forget();
  live.show(view);
  render();
}

function hear(kind, what) {
  if (kind === 'top') {
    top = what;
    received = Date.now();
    state = top.stale ? 'stale' : 'live';
    table.note(top.pages);
    histories.want(top.pages.map((p) => p.page));
  } else if (kind === 'problem') {
    state = {400: 'unknown', 409: 'missing'}[what.code] ?? 'starting';
  } else {
    state = 'lost';
  }
  render();
}

// say updates the notice only if it has changed, because screen readers announce every update.
function say(text) {
  if (by('notice').textContent !== text) by('notice').textContent = text;
}

// showAge continues the calculator's clock from the last ranking, because the browser's clock can be wrong.
function showAge() {
  const age = top?.latest && speech.age(top.latest, Date.parse(top.now) + Date.now() - received);
  const text = age ? speech.words.latest(age) : '';
  if (by('latest').textContent !== text) by('latest').textContent = text;
}

function render() {
  const {words} = speech;
  document.body.dataset.state = state;
  by('meaning').textContent = words['about ' + view] ?? '';
  showAge();
  say(state !== 'live' ? words[state] : top.incomplete ? words.incomplete : top.pages.length ? '' : words.none);
  table.show(top?.pages ?? [], histories, speech);
  by('current').textContent = top ? words.asOf(speech.time(top.asOf), speech.number(top.lag)) : '';
  by('source').textContent = top ? words.source(top.topic, top.weights) : '';
}

by('language').addEventListener('click', () => {
  keep('lang', by('language').lang);
  speak(by('language').lang);
});
by('views').addEventListener('change', (event) => {
  keep('view', event.target.value);
  choose(event.target.value);
});

const radios = [...document.querySelectorAll('input[name=view]')];
const chosen = radios.find((r) => r.value === address.searchParams.get('view')) ?? radios[0];
chosen.checked = true;
speak(preferred(address));
choose(chosen.value);
setInterval(showAge, 1000);
