// Writes a zip whose local headers have the CRC and size, without which streaming readers such as Java's refuse stored entries.
// It has no zip64 fields, so it holds fewer than 65,535 entries and less than 4 GiB.
// Source: https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, crc) => {
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

async function crcOf(content: Blob): Promise<number> {
  const reader = content.stream().getReader();
  let crc = -1;
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const bytes = piece.value;
    for (let at = 0; at < bytes.length; at++) crc = CRC_TABLE[(crc ^ bytes[at]!) & 255]! ^ (crc >>> 8);
  }
  return ~crc;
}

const u16 = (value: number) => [value & 255, (value >>> 8) & 255];
const u32 = (value: number) => [...u16(value), ...u16(value >>> 16)];

/** The MS-DOS time and date, in local time. They reach from 1980 to 2107. */
function dosTime(at: Date): number[] {
  const year = Math.min(Math.max(at.getFullYear() - 1980, 0), 127);
  const time = (at.getHours() << 11) | (at.getMinutes() << 5) | (at.getSeconds() >> 1);
  return [...u16(time), ...u16((year << 9) | ((at.getMonth() + 1) << 5) | at.getDate())];
}

const VERSION = 20;
const MADE_ON_UNIX = 3 << 8;
const UTF8_FLAG = 1 << 11;

export class ZipWriter {
  private readonly entries: BlobPart[] = [];
  private readonly directory: BlobPart[] = [];
  private offset = 0;

  /** The name of a folder ends with a slash. Wait for one call before the next. */
  async add(name: string, modified: Date, content = new Blob()): Promise<void> {
    const text = new TextEncoder().encode(name);
    const sizes = [u32(await crcOf(content)), u32(content.size), u32(content.size), u16(text.length), u16(0)];
    const description = [u16(VERSION), u16(UTF8_FLAG), u16(0), dosTime(modified), ...sizes].flat();
    const attributes = name.endsWith("/") ? (0o40755 << 16) | 0x10 : 0o100644 << 16;
    const local = Uint8Array.from([...u32(0x04034b50), ...description, ...text]);
    // The zeros are the length of a comment, the volume, and internal attributes.
    const place = [u16(0), u16(0), u16(0), u32(attributes), u32(this.offset)].flat();
    this.directory.push(Uint8Array.from([...u32(0x02014b50), ...u16(MADE_ON_UNIX | VERSION), ...description, ...place, ...text]));
    this.entries.push(local, content);
    this.offset += local.length + content.size;
  }

  finish(): Blob {
    const directory = new Blob(this.directory);
    const count = u16(this.directory.length);
    const end = [u32(0x06054b50), u32(0), count, count, u32(directory.size), u32(this.offset), u16(0)].flat();
    return new Blob([...this.entries, directory, Uint8Array.from(end)], { type: "application/zip" });
  }
}
