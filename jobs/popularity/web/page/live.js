// The connection is considered lost after this long without an event. The calculator sends
// one at least every five seconds.
const silence = 15_000;

// Delay before reconnecting.
const pause = 2_000;

// Live subscribes to the ranking of a view and reconnects automatically.
// tell is called with ('top', ranking), ('problem', {code, error}) or ('lost').
export class Live {
  constructor(tell) {
    this.tell = tell;
    // Browsers allow only six connections per host, so hidden tabs must release theirs.
    document.addEventListener('visibilitychange', () => document.hidden ? this.end() : this.connect());
  }

  // show switches the subscription to the given view.
  show(view) {
    this.view = view;
    this.connect();
  }

  end() {
    clearTimeout(this.timer);
    this.source?.close();
    this.source = undefined;
  }

  connect() {
    this.end();
    const source = this.source = new EventSource('v1/events?view=' + encodeURIComponent(this.view));
    for (const kind of ['top', 'problem']) {
      source.addEventListener(kind, (event) => {
        this.lostIn(silence);
        this.tell(kind, JSON.parse(event.data));
      });
    }
    // EventSource reconnects on its own, but not after every kind of failure.
    source.onerror = async () => {
      const refused = source.readyState === EventSource.CLOSED;
      source.close();
      const [kind, what] = refused ? await this.poll() : ['lost'];
      if (source !== this.source) return;
      this.tell(kind, what);
      if (kind === 'problem') this.end();
      else this.again();
    };
    this.lostIn(silence);
  }

  // poll fetches the ranking once, and returns the arguments for tell. The calculator refuses a subscription if the view
  // is unknown or it has too many subscribers, but EventSource does not expose the status.
  async poll() {
    try {
      const response = await fetch('v1/top?view=' + encodeURIComponent(this.view));
      if (response.status === 400) return ['problem', {code: 400}];
      return response.ok ? ['top', await response.json()] : ['lost'];
    } catch {
      return ['lost'];
    }
  }

  lostIn(time) {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      this.tell('lost');
      this.connect();
    }, time);
  }

  again() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.connect(), pause);
  }
}
