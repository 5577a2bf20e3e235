// UI strings for each supported language.
const words = {
  en: {
    title: 'Popular pages', views: 'Ranking method', caption: 'The ten most popular pages, the most popular first',
    rank: 'Rank', page: 'Page', popularity: 'Popularity',
    clicks: 'Clicks', stay: 'Stay', likes: 'Likes', line: 'Line: visits of the last 30 minutes',
    'all-time': 'All time', today: 'Today', hour: 'Last hour', 'half-life': 'Lately', rising: 'Rising', spark: 'By Spark',
    'about all-time': 'All visits since counting began.',
    'about today': 'Visits since midnight.',
    'about hour': 'Visits of the last 60 minutes.',
    'about half-life': 'All visits, with older visits weighted less.',
    'about rising': 'Pages that were more popular in the last hour than over the previous day, ranked by the increase per day.',
    'about spark': 'All visits, as counted by the Spark job.',
    connecting: 'Connecting…',
    lost: 'The connection is lost. Reconnecting; the ranking may be out of date.',
    stale: 'Kafka is not responding. The ranking may be out of date.',
    starting: 'The calculator is starting.',
    missing: 'The calculator does not retain the totals that this view requires.',
    unknown: 'Unknown view.',
    none: 'No pages yet.',
    incomplete: 'This view may omit visits that had expired when the calculator was recovered.',
    latest: (age) => `Latest visit: ${age}.`,
    up: (n) => `up ${n} in the last minute`, down: (n) => `down ${n} in the last minute`, new: 'new in the last minute',
    past: (low, high) => `Last 30 minutes: from ${low} to ${high} a minute`,
    asOf: (time, lag) => `As of ${time}; ${lag} records not counted yet`,
    source: (topic, weights) => `Topic ${topic}; weights for clicks, minutes and likes: ${weights}`,
  },
  'zh-CN': {
    title: '热门页面', views: '热度的计算方式', caption: '最热门的十个页面，按热度从高到低排列',
    rank: '名次', page: '页面', popularity: '热度',
    clicks: '点击', stay: '停留', likes: '点赞', line: '折线：最近 30 分钟的访问',
    'all-time': '全部', today: '今日', hour: '最近一小时', 'half-life': '近期', rising: '上升', spark: 'Spark',
    'about all-time': '自开始统计以来的全部访问。',
    'about today': '今日零点以来的访问。',
    'about hour': '最近 60 分钟的访问。',
    'about half-life': '全部访问；时间越久，权重越低。',
    'about rising': '最近一小时的访问多于前一天的页面，按每天的增量排列。',
    'about spark': '全部访问，由 Spark 作业统计。',
    connecting: '正在连接……',
    lost: '连接已断开，正在重试；在此之前数据保持不变。',
    stale: 'Kafka 没有响应，数据在其恢复之前保持不变。',
    starting: '计算程序正在启动。',
    missing: '计算程序没有保留此视图所需的数据。',
    unknown: '未知的视图。',
    none: '还没有页面。',
    incomplete: '此视图可能缺少计算程序恢复时已过期的访问。',
    latest: (age) => `最近一次访问：${age}。`,
    up: (n) => `最近一分钟上升 ${n} 位`, down: (n) => `最近一分钟下降 ${n} 位`, new: '最近一分钟新上榜',
    past: (low, high) => `最近 30 分钟：每分钟 ${low} 到 ${high}`,
    asOf: (time, lag) => `截至 ${time}；还有 ${lag} 条记录未计入`,
    source: (topic, weights) => `主题 ${topic}；每次点击、每分钟停留、每个赞的权重为 ${weights}`,
  },
};

// The difference between two hosts' clocks that is ignored, in seconds.
const tolerance = 5;

export const languages = Object.keys(words);

// preferred returns the language set in the URL, or otherwise the browser's first supported language.
export function preferred(address) {
  const wanted = [address.searchParams.get('lang') ?? '', ...navigator.languages];
  for (const tag of wanted) {
    const found = languages.find((l) => l.split('-')[0] === tag.toLowerCase().split('-')[0]);
    if (found) return found;
  }
  return 'en';
}

// Speech holds the strings and the number and time formats for a language.
export class Speech {
  constructor(language) {
    this.language = language;
    this.words = words[language];
    this.small = new Intl.NumberFormat(language, {maximumSignificantDigits: 2});
    this.usual = new Intl.NumberFormat(language, {maximumFractionDigits: 1});
    this.large = new Intl.NumberFormat(language, {maximumFractionDigits: 0});
    this.huge = new Intl.NumberFormat(language, {notation: 'compact', maximumSignificantDigits: 4});
    this.clock = new Intl.DateTimeFormat(language, {timeStyle: 'medium'});
  }

  // number rounds an exact decimal for display.
  number(text) {
    const n = Number(text), size = Math.abs(n);
    const form = size < 1 ? this.small : size < 1e4 ? this.usual : size < 1e7 ? this.large : this.huge;
    return form.format(n);
  }

  // age describes how long before or after now a time is, in the largest unit that fits.
  age(time, now) {
    const ahead = (new Date(time) - now) / 1000, future = ahead > tolerance;
    const seconds = future ? ahead : Math.max(0, -ahead);
    const [unit, size] = [['day', 86400], ['hour', 3600], ['minute', 60]].find(([, size]) => seconds >= size) ?? ['second', 1];
    return new Intl.RelativeTimeFormat(this.language).format((future ? 1 : -1) * Math.floor(seconds / size), unit);
  }

  time(text) { return text ? this.clock.format(new Date(text)) : '–'; }
}
