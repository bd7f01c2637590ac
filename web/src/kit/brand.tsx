import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { formatName } from "./format";

/** Each is empty if the tenant has not set it. The logo is a data URL of a PNG file. */
export interface Brand {
  name: string;
  logo: string;
}

/** Of the tenant whose pages these are, as far as that is known. */
export const brand = signal<Brand | undefined>(undefined);
const brandName = () => formatName(brand.value?.name || "Gabion");

export function useWindowTitle(title: string) {
  const whole = `${formatName(title)} · ${brandName()}`;
  useEffect(() => void (document.title = whole), [whole]);
}

export function Logo() {
  const logo = brand.value?.logo;
  return (
    <span class="logo">
      {logo ? (
        <img src={logo} alt="" />
      ) : (
        <svg viewBox="0 0 32 32" aria-hidden="true">
          <rect width="32" height="32" rx="8" fill="#0b6e6e" />
          <g fill="#fff">
            <rect x="7" y="7" width="11" height="8" rx="2.5" />
            <rect x="20" y="7" width="5" height="8" rx="2.5" opacity=".7" />
            <rect x="7" y="17" width="5" height="8" rx="2.5" opacity=".7" />
            <rect x="14" y="17" width="11" height="8" rx="2.5" />
          </g>
        </svg>
      )}
      <bdi>{brandName()}</bdi>
    </span>
  );
}
