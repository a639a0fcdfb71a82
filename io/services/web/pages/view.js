// A view is a tree of plain objects that h() makes. render() changes the document until it matches the view. Text
// always becomes a text node, so that nothing a user has entered can become markup.
const SVG = "http://www.w3.org/2000/svg";
// The property in which a node of the document has the view that it shows. A WeakMap would make garbage collections slow.
const VIEW = Symbol("view");

// Characters that nobody sees or that reorder a text appear as their codes. Otherwise, a name could look like another one.
const UNSEEN = /(?![\n\t])\p{Cc}|\p{Bidi_Control}|[\u00ad\u200b\u2028\u2029\u2060\ufeff]/gu;
export const visible = (text, name = code => `\\u{${code}}`) =>
  text.replace(UNSEEN, char => name(char.codePointAt(0).toString(16)));

// Properties that begin with "on" are event handlers; "key" identifies an element among its siblings when a list
// changes; "style" is an object; "mounted" is called once, when the element is in the document, and "updated" after
// each rendering. All others are attributes: true sets an empty one; false, null and undefined remove it.
export function h(tag, props, ...children) {
  return { tag, props: props ?? {}, children: flatten(children, []) };
}

function flatten(children, shown) {
  for (const child of children) {
    if (Array.isArray(child)) flatten(child, shown);
    else if (child != null && typeof child !== "boolean") shown.push(typeof child === "object" ? child : String(child));
  }
  return shown;
}

// Makes `children` the content of `parent`. A view that is the same object as last time is not looked at again.
export function render(parent, children) {
  // Most elements are new when a long table is scrolled, and there is nothing to compare them with.
  if (!parent.firstChild) {
    for (const view of children) {
      const node = create(view, parent);
      update(node, view);
      parent.appendChild(node);
    }
    return;
  }
  const keyed = new Map();
  const free = [];
  for (const node of parent.childNodes) {
    const key = node[VIEW]?.props?.key;
    if (key === undefined) free.push(node);
    else keyed.set(key, node);
  }
  const focused = document.activeElement;
  const nodes = children.map(view => {
    const node = take(view, keyed, free) ?? create(view, parent);
    update(node, view);
    return node;
  });
  for (const node of [...free, ...keyed.values()]) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
  // An element that is moved loses the focus.
  if (focused !== document.activeElement && focused?.isConnected) focused.focus();
}

function take(view, keyed, free) {
  const key = view.props?.key;
  if (key !== undefined) {
    const node = keyed.get(key);
    if (!node || node[VIEW].tag !== view.tag) return null;
    keyed.delete(key);
    return node;
  }
  const at = free.findIndex(node => VIEW in node && node[VIEW].tag === view.tag);
  return at < 0 ? null : free.splice(at, 1)[0];
}

function create(view, parent) {
  if (typeof view === "string") return document.createTextNode("");
  const node = document.createElementNS(view.tag === "svg" ? SVG : parent.namespaceURI, view.tag);
  if (view.props.mounted) queueMicrotask(() => view.props.mounted(node));
  return node;
}

function update(node, view) {
  const before = node[VIEW];
  if (before === view) return;
  node[VIEW] = view;
  if (typeof view === "string") {
    const text = visible(view);
    if (node.data !== text) node.data = text;
    return;
  }
  const old = before?.props ?? {};
  const changed = Object.keys({ ...old, ...view.props }).filter(
    name => old[name] !== view.props[name] && name !== "key" && name !== "mounted" && name !== "updated",
  );
  for (const name of changed) if (name !== "value") set(node, name, view.props[name], old[name]);
  render(node, view.children);
  // The options of a <select> must be there before its value.
  if (changed.includes("value")) set(node, "value", view.props.value);
  if (view.props.updated) queueMicrotask(() => view.props.updated(node));
}

function set(node, name, value, old) {
  if (name.startsWith("on")) {
    node[name] = value ?? null;
  } else if (name === "value" || name === "checked") {
    node[name] = value ?? "";
  } else if (name === "style") {
    for (const property of Object.keys(old ?? {}))
      if (!(property in (value ?? {}))) node.style.removeProperty(property);
    for (const [property, text] of Object.entries(value ?? {})) node.style.setProperty(property, text);
  } else if (value === false || value == null) {
    node.removeAttribute(name);
  } else {
    node.setAttribute(name, value === true ? "" : name === "title" ? visible(value) : value);
  }
}
