// Renders Markdown as elements, never as markup. HTML in the source stays text, and pictures are not fetched.
import MarkdownIt from "markdown-it";
import { type ComponentChild, h } from "preact";
import { useMemo } from "preact/hooks";
import { t } from "./texts";

const parser = new MarkdownIt({ html: false });

type Token = ReturnType<typeof parser.parse>[number];

function container(token: Token, children: ComponentChild[]): ComponentChild {
  if (token.hidden) return children;
  if (token.tag === "ol") return <ol start={Number(token.attrGet("start") ?? 1)}>{children}</ol>;
  if (token.tag !== "a") return h(token.tag, null, children);
  const url = String(token.attrGet("href"));
  if (!/^(https?:\/\/|mailto:)/i.test(url)) return children;
  return (
    <a href={url} target="_blank" rel="noreferrer">
      {children}
    </a>
  );
}

function leaf(token: Token): ComponentChild {
  switch (token.type) {
    case "inline":
    case "image":
      return elements(token.children ?? []);
    case "fence":
    case "code_block":
      return <pre>{token.content}</pre>;
    case "code_inline":
      return <code>{token.content}</code>;
    case "softbreak":
      return "\n";
    case "hardbreak":
    case "hr":
      return h(token.tag, null);
    default:
      return token.content;
  }
}

/** The first paragraph of a list item, which is a task if it begins with `[ ]` or `[x]`. */
function listItemText(inline: Token): ComponentChild {
  const [first, ...rest] = inline.children ?? [];
  const mark = /^\[([ xX])\]\s/.exec(inline.content);
  if (!mark || first?.type !== "text" || !first.content.startsWith(mark[0])) return leaf(inline);
  const done = mark[1] !== " ";
  return [
    <input type="checkbox" class="task" disabled checked={done} aria-label={t(done ? "taskDone" : "taskOpen")} />,
    first.content.slice(mark[0].length),
    elements(rest),
  ];
}

// Emphasis can nest without limit, and rendering recurses.
const DEPTH_MAX = 40;

function elements(tokens: Token[]): ComponentChild[] {
  const top: ComponentChild[] = [];
  const open: { token: Token; children: ComponentChild[] }[] = [];
  const current = () => open.at(-1)?.children ?? top;
  for (const [index, token] of tokens.entries()) {
    if (token.nesting === 1) open.push({ token, children: open.length < DEPTH_MAX ? [] : current() });
    else if (tokens[index - 2]?.type === "list_item_open" && token.type === "inline") current().push(listItemText(token));
    else if (token.nesting === 0) current().push(leaf(token));
    else {
      const closed = open.pop()!;
      if (open.length < DEPTH_MAX) current().push(container(closed.token, closed.children));
    }
  }
  return top;
}

export default function Markdown({ text }: { text: string }) {
  return <article class="markdown">{useMemo(() => elements(parser.parse(text, {})), [text])}</article>;
}
