// The codes of a second factor (RFC 6238).
import { createHmac } from "node:crypto";

export const currentStep = () => Math.floor(Date.now() / 30_000);

export function oneTimeCode(base32, step) {
  const bits = [...base32].map((one) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(one).toString(2).padStart(5, "0")).join("");
  const seed = Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  const digest = createHmac("sha1", seed).update(step.toString(16).padStart(16, "0"), "hex").digest();
  return String((digest.readUInt32BE(digest.at(-1) & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}
