// named returns an element that shows a page ID, wrapped in a link if the page has a URL. IDs are
// untrusted and never rendered as markup. URLs come from the operator's --page-link pattern.
export function named(page, target) {
  const name = document.createElement('bdi');
  name.textContent = page.page;
  if (!page.url) return name;
  const link = document.createElement('a');
  link.href = page.url;
  if (target) link.target = target;
  link.append(name);
  return link;
}
