/** HTML templates that escape by default: only the result of another template is inserted as markup. */
import { printable } from '../../../text/printable.ts';

export class Markup {
  readonly html: string;
  /** @param source trusted HTML, which never holds text from a recording. */
  constructor(source: string) {
    this.html = source;
  }
}

type Content = Markup | string | number | false | null | undefined | readonly Content[];

const rendered = (content: Content): string => {
  if (content instanceof Markup) return content.html;
  if (typeof content === 'number') return String(content);
  if (typeof content === 'string') {
    return printable(content).replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
  }
  return content ? content.map(rendered).join('') : '';
};

export const html = (parts: TemplateStringsArray, ...contents: readonly Content[]): Markup =>
  new Markup(parts.map((part, index) => part + rendered(contents[index])).join(''));
