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
      const unknown = refused && await this.isUnknown();
      if (source !== this.source) return;
      if (unknown) {
        this.end();
        this.tell('problem', {code: 400});
      } else {
        this.tell('lost');
        this.again();
      }
    };
    this.lostIn(silence);
  }

  // isUnknown reports whether the calculator lacks the view. EventSource does not expose the status of a response.
  async isUnknown() {
    const response = await fetch('v1/top?n=1&view=' + encodeURIComponent(this.view)).catch(() => null);
    return response?.status === 400;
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
