// Renders Markdown as elements, never as markup. HTML in the source stays text, and pictures are not fetched.
import MarkdownIt from "markdown-it";
import { type ComponentChild, h } from "preact";
import { useMemo } from "preact/hooks";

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

// Emphasis can nest without limit, and rendering recurses.
const DEPTH_MAX = 40;

function elements(tokens: Token[]): ComponentChild[] {
  const top: ComponentChild[] = [];
  const open: { token: Token; children: ComponentChild[] }[] = [];
  const current = () => open.at(-1)?.children ?? top;
  for (const token of tokens) {
    if (token.nesting === 1) open.push({ token, children: open.length < DEPTH_MAX ? [] : current() });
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
