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
Program vips_program(Kind kind, Rendition wanted) {
  const bool is_tile = wanted.side == kTileSide;
  const std::string options =
      kind == Kind::pdf ? fmt::format("--crop {} --option-string page={}", is_tile ? "low" : "none", wanted.page - 1)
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

// Without an import profile, libvips 8.14 shifts the colors of untagged pictures. With one, it fails on gray pictures.
Result<Finished> run_to_srgb(const Sandbox& sandbox, const Program& vips, const Descriptor& input) {
  Program converting = vips;
  converting.arguments.insert(converting.arguments.end(), {"--import-profile=srgb", "--export-profile=srgb"});
  TRY(Finished finished, run_logged(sandbox, converting, input));
  if (finished.exit_code == 0 || finished.messages.find("profile") == std::string::npos) return finished;
  ::lseek(input.number(), 0, SEEK_SET);
  return run_logged(sandbox, vips, input);
}

// Opened by its path, the input is seekable. Cameras write a video's index at its end.
Program ffmpeg_program(Rendition wanted) {
  return program_of(
      Kind::video,
      fmt::format("-v error -nostdin -threads 1 -filter_threads 1 -format_whitelist mov,matroska,avi -i /proc/self/fd/0 "
                  "-frames:v 1 -vf {0}scale={1}:{1}:force_original_aspect_ratio=decrease -threads 1 -c:v mjpeg -q:v 6 "
                  "-pix_fmt yuvj420p -f image2pipe -",
                  wanted.side == kTileSide ? "crop='min(iw,ih)':ow," : "", wanted.side));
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
  TRY(const std::string start, input.read_start(kPdfStart.size()));
  if (type.kind == Kind::pdf && start != kPdfStart) return undecodable();
  const Program program = type.kind == Kind::video ? ffmpeg_program(wanted) : vips_program(type.kind, wanted);
  TRY(Finished finished, type.kind == Kind::picture ? run_to_srgb(sandbox, program, input) : run_logged(sandbox, program, input));
  if (finished.exit_code != 0 || !finished.output.starts_with(kJpegStart) || !finished.output.ends_with(kJpegEnd)) {
    return undecodable();
  }
  return std::move(finished.output);
}

}  // namespace gabion::gateway::previews
