#include "gateway/previews/decoders.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "common/encoding.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/previews/sandbox.h"
#include "gateway/previews/scratch.h"

namespace gabion::gateway::previews {
namespace {

struct Decoder {
  Kind kind;
  const char* path;
  std::string_view package, extensions;
  const char* other_path = nullptr;  // on Fedora and SUSE
};

constexpr Decoder kDecoders[] = {
    {Kind::picture, "/usr/bin/vips", "libvips-tools", "avif gif heic heif jpeg jpg png tif tiff webp"},
    {Kind::pdf, "/usr/bin/vips", "libvips-tools", "pdf"},
    {Kind::video, "/usr/bin/ffmpeg", "ffmpeg", "avi m4v mkv mov mp4 webm"},
    {Kind::office, "/usr/lib/libreoffice/program/soffice.bin", "libreoffice-nogui", "doc docx odp ods odt ppt pptx rtf xls xlsx",
     "/usr/lib64/libreoffice/program/soffice.bin"},
};

constexpr std::string_view kJpegStart = "\xff\xd8\xff", kJpegEnd = "\xff\xd9", kPdfStart = "%PDF-";
constexpr std::size_t kPdfBytesMax = 32 * MiB;
constexpr int kOfficeRestart = 81;  // LibreOffice's exit code after it has created its profile

const Decoder& decoder_of(Kind kind) { return *std::ranges::find(kDecoders, kind, &Decoder::kind); }

const char* path_of(const Decoder& decoder) {
  return decoder.other_path != nullptr && ::access(decoder.other_path, X_OK) == 0 ? decoder.other_path : decoder.path;
}

// `arguments` are separated by spaces.
Program program_of(Kind kind, std::string_view arguments) {
  Program program;
  program.arguments = {path_of(decoder_of(kind))};
  for (const std::string_view argument : split(arguments, ' ')) program.arguments.emplace_back(argument);
  // Each arena and each thread of OpenBLAS, which ffmpeg may load, reserves much of the address space.
  program.variables = {"MALLOC_ARENA_MAX=1", "OPENBLAS_NUM_THREADS=1"};
  return program;
}

Error undecodable() { return {Errc::corrupt, "it is damaged, protected or too large to decode, or has no such page"}; }

Result<Finished> run_logged(const Sandbox& sandbox, const Program& program, const Descriptor& input) {
  TRY(Finished finished, sandbox.run(program, input));
  LOG(debug, "previews", "decoder finished", field("program", program.arguments[0]), field("exit_code", finished.exit_code),
      field("messages", finished.messages));
  return finished;
}

// Not WebP, in which libvips 8.14 keeps the camera's metadata and location in spite of `strip`.
Program vips_program(Kind kind, Rendition wanted, bool may_crop) {
  const bool is_tile = wanted.side == kTileSide;
  const std::string options =
      kind == Kind::pdf ? fmt::format("--crop {} --option-string page={}", is_tile && may_crop ? "low" : "none", wanted.page - 1)
                        : fmt::format("--crop {} --size down --option-string fail_on=truncated", is_tile ? "centre" : "none");
  Program program =
      program_of(kind, fmt::format("thumbnail_source [descriptor=0] .jpg[Q={},strip,optimize_coding,background=255] {} {}",
                                   is_tile ? 70 : 82, wanted.side, options));
  program.variables.emplace_back("VIPS_CONCURRENCY=1");
  program.variables.emplace_back("VIPS_NOVECTOR=1");         // its JIT compiler crashes under MemoryDenyWriteExecute=
  program.variables.emplace_back("VIPS_DISC_THRESHOLD=1g");  // it has no folder for temporary files
  // libvips counts its PDF loader as untrusted.
  if (kind != Kind::pdf) program.variables.emplace_back("VIPS_BLOCK_UNTRUSTED=1");
  return program;
}

struct Dimensions {
  std::uint64_t shorter = 0, longer = 0;
};

// Reads only the header, and refuses what would use up a decoder's processor time.
Result<Dimensions> check_dimensions(const Sandbox& sandbox, Kind kind, Rendition wanted, const Descriptor& input) {
  constexpr std::uint64_t kMegapixelsMax = 300, kPointsMin = 3, kPointsMax = 200'000;
  Program program = vips_program(kind, wanted, false);
  program.arguments = {"/usr/bin/vipsheader", "/proc/self/fd/0"};
  if (kind == Kind::pdf) program.arguments.back() += fmt::format("[page={}]", wanted.page - 1);
  TRY(const Finished finished, run_logged(sandbox, program, input));
  const auto words = split(finished.output, ' ');  // "PATH: WIDTHxHEIGHT ..."
  const auto sides = split(words.size() < 2 ? std::string_view() : words[1], 'x');
  if (finished.exit_code != 0 || sides.size() != 2) return undecodable();
  const std::uint64_t width = parse_u64(sides[0]).value_or(0), height = parse_u64(sides[1]).value_or(0);
  const Dimensions size{std::min(width, height), std::max(width, height)};
  // libvips reports a side that overflows as 1.
  if (kind == Kind::pdf && (size.shorter < kPointsMin || size.longer > kPointsMax)) {
    return Error(Errc::too_large, fmt::format("a side of the page is not between {} and {} points", kPointsMin, kPointsMax));
  }
  if (kind == Kind::picture && width * height > kMegapixelsMax * 1'000'000) {
    return Error(Errc::too_large, fmt::format("it has more than {} megapixels", kMegapixelsMax));
  }
  return size;
}

// Without an import profile, libvips 8.14 shifts the colors of untagged pictures. With one, it fails on gray pictures.
Result<Finished> run_to_srgb(const Sandbox& sandbox, const Program& vips, const Descriptor& input) {
  Program converting = vips;
  converting.arguments.insert(converting.arguments.end(), {"--import-profile=srgb", "--export-profile=srgb"});
  TRY(Finished finished, run_logged(sandbox, converting, input));
  if (finished.exit_code == 0 || finished.messages.find("profile") == std::string::npos) return finished;
  ::lseek(input.number(), 0, SEEK_SET);
  return run_logged(sandbox, vips, input);
}

Result<Finished> run_vips(const Sandbox& sandbox, Kind kind, Rendition wanted, const Descriptor& input) {
  constexpr std::uint64_t kCroppedRatioMax = 20;  // a page is rendered whole before it is cropped
  TRY(const std::string start, input.read_start(kPdfStart.size()));
  if (kind == Kind::pdf && start != kPdfStart) return undecodable();
  // A JPEG shrinks while it is read, and a gallery has too many of them for a second process each.
  TRY(const Dimensions size, start.starts_with(kJpegStart) ? Dimensions() : check_dimensions(sandbox, kind, wanted, input));
  const Program program = vips_program(kind, wanted, size.longer <= size.shorter * kCroppedRatioMax);
  return kind == Kind::picture ? run_to_srgb(sandbox, program, input) : run_logged(sandbox, program, input);
}

// Opened by its path, the input is seekable. Cameras write a video's index at its end.
Program ffmpeg_program(Rendition wanted, std::string_view input_options, std::string_view selection) {
  return program_of(
      Kind::video,
      fmt::format("-v error -nostdin -threads 1 -filter_threads 1 -format_whitelist mov,matroska,avi {2}-i /proc/self/fd/0 "
                  "-frames:v 1 -vf {0}scale={1}:{1}:force_original_aspect_ratio=decrease{3} -threads 1 -c:v mjpeg -q:v 6 "
                  "-pix_fmt yuvj420p -f image2pipe -",
                  wanted.side == kTileSide ? "crop='min(iw,ih)':ow," : "", wanted.side, input_options, selection));
}

// Many videos fade in. Takes the first frame that is not dark: among the key frames, which are cheap, then among one a second.
// Failing that, it takes the first frame.
Result<Finished> run_ffmpeg(const Sandbox& sandbox, Rendition wanted, const Descriptor& input) {
  constexpr std::string_view kNotDark =
      ",blackframe=amount=0:threshold=40,metadata=select:key=lavfi.blackframe.pblack:value=90:function=less";
  for (const auto& [frames, rate] : {std::pair("-skip_frame nokey -t 60 ", ""), std::pair("-t 10 ", ",fps=1")}) {
    Program search = ffmpeg_program(wanted, frames, fmt::format("{}{}", rate, kNotDark));
    search.processor_time = std::chrono::seconds(2);
    auto found = run_logged(sandbox, search, input);
    if (!found && found.error().code != Errc::too_large) return found;
    if (found && found->exit_code == 0 && !found->output.empty()) return found;
  }
  return run_logged(sandbox, ffmpeg_program(wanted, {}, {}), input);
}

Program office_program(const std::string& folder, const std::string& name) {
  Program program = program_of(Kind::office, "--headless --norestore --convert-to pdf --outdir");
  const std::string profile = "-env:UserInstallation=file://" + percent_encode(folder + "/profile", Slash::keep);
  program.arguments.insert(program.arguments.end(), {folder, profile, folder + "/" + name});
  program.variables.insert(program.variables.end(), {"HOME=" + folder, "TMPDIR=" + folder, "LANG=C.UTF-8", "MAX_CONCURRENCY=1"});
  program.scratch = folder;
  // Under MemoryDenyWriteExecute= it maps a file in HOME, which it uses only if it can look up its user.
  program.readable = {"/etc/passwd"};
  program.memory_bytes = 2 * GiB;
  program.file_bytes = 128 * MiB;
  program.processor_time = std::chrono::seconds(30);
  return program;
}

Result<void> copy_into(const Scratch& scratch, const std::string& name, const Descriptor& input) {
  TRY(const Descriptor copy, scratch.open(name, O_WRONLY | O_CREAT));
  for (;;) {
    const ssize_t copied = ::sendfile(copy.number(), input.number(), nullptr, 16 * MiB);
    if (copied < 0) return errno_error(errno, "write", scratch.path());
    if (copied == 0) return {};
  }
}

Result<std::string> convert_to_pdf(const Sandbox& sandbox, const FileType& type, const Descriptor& input) {
  TRY(const Scratch scratch, Scratch::create());
  const std::string name = "document." + type.extension;
  TRY_OK(copy_into(scratch, name, input));
  const Program program = office_program(scratch.path(), name);
  TRY(Finished finished, run_logged(sandbox, program, input));
  if (finished.exit_code == kOfficeRestart) {
    TRY(finished, run_logged(sandbox, program, input));
  }
  const auto result = scratch.open("document.pdf", O_RDONLY);
  if (finished.exit_code != 0 || !result) return undecodable();
  TRY(std::string pdf, result->read_start(kPdfBytesMax + 1));
  if (pdf.size() > kPdfBytesMax) return Error(Errc::too_large, fmt::format("its PDF exceeds {} MiB", kPdfBytesMax / MiB));
  if (!pdf.starts_with(kPdfStart)) return undecodable();
  return pdf;
}

}  // namespace

std::optional<FileType> type_of(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string extension = to_lower(name.substr(dot + 1));
  for (const Decoder& decoder : kDecoders) {
    if (std::ranges::count(split(decoder.extensions, ' '), extension) != 0) return FileType{decoder.kind, extension};
  }
  return std::nullopt;
}

Result<void> check_installed(Kind kind) {
  const Decoder& decoder = decoder_of(kind);
  if (::access(path_of(decoder), X_OK) == 0) return {};
  return Error(Errc::denied,
               fmt::format("{} is missing; install the package {}, as Debian calls it", decoder.path, decoder.package));
}

Result<std::string> decode(const Sandbox& sandbox, const FileType& type, Rendition wanted, const Descriptor& input) {
  if (type.kind == Kind::office) return convert_to_pdf(sandbox, type, input);
  TRY(Finished finished,
      type.kind == Kind::video ? run_ffmpeg(sandbox, wanted, input) : run_vips(sandbox, type.kind, wanted, input));
  if (finished.exit_code != 0 || !finished.output.starts_with(kJpegStart) || !finished.output.ends_with(kJpegEnd)) {
    return undecodable();
  }
  return std::move(finished.output);
}

}  // namespace gabion::gateway::previews
