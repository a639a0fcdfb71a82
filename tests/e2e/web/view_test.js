// Runs in Chromium, with the dashboard's view.js. Returns what is wrong.
({ h, render }) => {
  const faults = [];
  const check = (what, is, wanted) => { if (is !== wanted) faults.push(`${what}: ${is} instead of ${wanted}`); };
  const root = document.body.appendChild(document.createElement("section"));
  const show = (...views) => render(root, views);
  const rows = keys => h("ul", {}, keys.map(key => h("li", { key }, key, h("input", {}))));

  show(h("p", { title: "<b>", class: "a" }, "<b>no markup</b>", null, false, 0));
  check("text is never markup", root.innerHTML, '<p title="&lt;b&gt;" class="a">&lt;b&gt;no markup&lt;/b&gt;0</p>');
  const paragraph = root.firstChild;
  show(h("p", { title: "\u202e" }, "evil\u202egnp.exe\u0007\n"));
  check("characters that nobody sees are codes", root.textContent, "evil\\u{202e}gnp.exe\\u{7}\n");
  check("also in a title", root.firstChild.title, "\\u{202e}");
  show(h("p", { hidden: true }, "changed"));
  check("an element is kept", root.firstChild, paragraph);
  check("attributes are set and removed", root.innerHTML, '<p hidden="">changed</p>');

  show(rows(["a", "b", "c", "d"]));
  const [a, b, c, d] = root.querySelectorAll("li");
  c.querySelector("input").value = "typed";
  c.querySelector("input").focus();
  show(rows(["d", "c", "new", "a"]));
  const after = [...root.querySelectorAll("li")];
  check("a list is in its new order", after.map(one => one.textContent).join(), "d,c,new,a");
  check("elements move with their keys", after[0] === d && after[1] === c && after[3] === a, true);
  check("what is gone is removed", b.isConnected, false);
  check("an input keeps its text", c.querySelector("input").value, "typed");
  check("an input keeps the focus", document.activeElement, c.querySelector("input"));

  let clicks = 0;
  const once = () => { clicks += 1; };
  show(h("button", { key: "x", onclick: once }));
  show(h("button", { key: "x", onclick: once }));
  root.firstChild.click();
  show(h("button", { key: "x" }));
  root.firstChild.click();
  check("a handler is called once, and removed", clicks, 1);

  show(h("select", { value: "2" }, h("option", { value: "1" }), h("option", { value: "2" })), h("svg", {}, h("path", { d: "M0 0" })));
  check("a choice is selected", root.querySelector("select").value, "2");
  check("drawings are SVG", root.querySelector("path") instanceof SVGPathElement, true);
  show(h("div", { style: { width: "5px" } }));
  show(h("div", { style: { height: "6px" } }));
  check("styles are replaced", root.firstChild.style.cssText, "height: 6px;");
  const same = h("i", {}, "same");
  show(same);
  root.firstChild.firstChild.data = "touched";
  show(same);
  check("the same view is not looked at again", root.textContent, "touched");
  root.remove();
  return faults;
}
