// Maximum age of a cached history. It must be refetched because its last minute is still in progress.
const oldest = 20_000;

const svg = 'http://www.w3.org/2000/svg';

// Histories fetches and caches the per-minute popularity of pages, one page at a time.
export class Histories {
  constructor(changed) {
    this.changed = changed;
    this.known = new Map(); // page ID -> {at, minutes}
  }

  // want sets the pages to track and evicts all others.
  want(pages) {
    this.pages = pages;
    for (const page of this.known.keys()) if (!pages.includes(page)) this.known.delete(page);
    if (!this.busy) this.fetchAll();
  }

  async fetchAll() {
    this.busy = true;
    const next = () => this.pages.find((p) => !(Date.now() - this.known.get(p)?.at < oldest));
    for (let page = next(); page !== undefined; page = next()) {
      this.known.set(page, {minutes: this.known.get(page)?.minutes, at: Date.now()});
      try {
        const answer = await fetch('v1/pages/history?page=' + encodeURIComponent(page));
        if (answer.ok) this.known.set(page, {at: Date.now(), minutes: (await answer.json()).minutes.map(Number)});
      } catch { /* the notice already reports the lost connection */ }
    }
    this.busy = false;
    this.changed();
  }

  of(page) { return this.known.get(page)?.minutes; }
}

// draw renders per-minute values as a sparkline.
export function draw(line, minutes) {
  const low = Math.min(0, ...minutes), high = Math.max(...minutes, low + 1e-9);
  const points = minutes.map((m, i) => `${(100 * i / (minutes.length - 1)).toFixed(1)},${(19 - 18 * (m - low) / (high - low)).toFixed(1)}`);
  if (!line.firstChild) line.append(document.createElementNS(svg, 'polyline'));
  line.firstChild.setAttribute('points', points.join(' '));
}
