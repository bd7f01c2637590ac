// Reading and writing the XML of S3 and IAM.

export function parseXml(text: string): Element {
  return new DOMParser().parseFromString(text.trimStart(), "application/xml").documentElement;
}

/** The elements at a path of child names, such as "Users/member". */
export function xmlAll(from: Element, path: string): Element[] {
  return path
    .split("/")
    .reduce(
      (found, name) => found.flatMap((element) => [...element.children].filter((child) => child.localName === name)),
      [from],
    );
}

/** The text of the first such element; empty if there is none. */
export function xmlText(from: Element, path: string): string {
  return xmlAll(from, path)[0]?.textContent ?? "";
}

export function escapeXml(text: string): string {
  return text.replace(/[<>&"'\r\n\t]/g, (character) => `&#${character.charCodeAt(0)};`);
}
