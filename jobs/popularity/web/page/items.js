// Items keeps one item for each ranked page, so that its link stays the same element when the rank changes.
// create returns the item of a new page, which has the property element.
export class Items {
  constructor(parent, create) {
    this.parent = parent;
    this.create = create;
    this.known = new Map();
  }

  // arrange shows the items of the pages in their order, and returns them.
  arrange(pages) {
    this.known = new Map(pages.map((page) => {
      const key = JSON.stringify([page.page, page.url]);
      return [key, this.known.get(key) ?? this.create(page)];
    }));
    const items = [...this.known.values()], wanted = items.map((item) => item.element);
    for (const child of [...this.parent.children]) if (!wanted.includes(child)) child.remove();
    if (wanted.every((element, i) => element === this.parent.children[i])) return items;
    // An element loses the focus when it is moved, so the others move around it.
    const focused = wanted.findIndex((element) => element.contains(document.activeElement));
    if (focused < 0) {
      this.parent.replaceChildren(...wanted);
    } else {
      wanted[focused].before(...wanted.slice(0, focused));
      wanted[focused].after(...wanted.slice(focused + 1));
    }
    return items;
  }
}
