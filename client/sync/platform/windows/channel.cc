// The channel of system.h on Windows: a named pipe, whose random name is in the state directory. A message follows its length.
#include <aclapi.h>
#include <sddl.h>
#include <array>
#include "client/sync/platform/system.h"
#include "client/sync/platform/windows/win32.h"
#include "common/encoding.h"
#include "common/rng.h"

namespace gabion::sync {
namespace {

using LocalMemory = std::unique_ptr<void, decltype(&LocalFree)>;

std::wstring sid_text(PSID sid) {
  wchar_t* text = nullptr;
  if (!ConvertSidToStringSidW(sid, &text)) return L"";
  const LocalMemory memory(text, LocalFree);
  return text;
}

std::wstring own_sid() {
  HANDLE raw = nullptr;
  OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &raw);
  const FileHandle token(raw);
  alignas(TOKEN_USER) std::array<char, sizeof(TOKEN_USER) + SECURITY_MAX_SID_SIZE> user{};
  DWORD size = 0;
  if (!GetTokenInformation(token.get(), TokenUser, user.data(), user.size(), &size)) return L"";
  return sid_text(reinterpret_cast<TOKEN_USER*>(user.data())->User.Sid);
}

// Any user can take the name of a pipe whose daemon has ended.
bool is_own_pipe(const FileHandle& pipe) {
  PSID owner = nullptr;
  PSECURITY_DESCRIPTOR descriptor = nullptr;
  GetSecurityInfo(pipe.get(), SE_KERNEL_OBJECT, OWNER_SECURITY_INFORMATION, &owner, nullptr, nullptr, nullptr, &descriptor);
  const LocalMemory memory(descriptor, LocalFree);
  return owner != nullptr && sid_text(owner) == own_sid();
}

std::wstring pipe_name(std::string_view id) { return LR"(\\.\pipe\gabion-sync-)" + wide(hex_encode(as_bytes(id))); }

DWORD milliseconds_of(std::chrono::milliseconds time) { return static_cast<DWORD>(time.count()); }

// `start` is ReadFile or WriteFile.
template <class Start, class Byte>
Result<> transfer(const FileHandle& pipe, Start start, std::span<Byte> bytes, std::chrono::seconds timeout) {
  const FileHandle event = make_event();
  for (DWORD count = 0; !bytes.empty(); bytes = bytes.subspan(count)) {
    OVERLAPPED call{};
    call.hEvent = event.get();
    const bool is_started = start(pipe.get(), bytes.data(), bytes.size(), nullptr, &call) || GetLastError() == ERROR_IO_PENDING;
    const bool is_late = is_started && WaitForSingleObject(event.get(), milliseconds_of(timeout)) != WAIT_OBJECT_0;
    if (is_late) CancelIoEx(pipe.get(), &call);
    if (!is_started || !GetOverlappedResult(pipe.get(), &call, &count, TRUE)) {
      return Error(is_late ? Errc::would_block : Errc::unavailable, "The message is not complete.");
    }
  }
  return {};
}

class PipeListener final : public ChannelListener {
 public:
  explicit PipeListener(std::wstring name) : name_(std::move(name)) {}
  ~PipeListener() override {
    DWORD count = 0;
    if (is_pending_ && CancelIoEx(waiting_.get(), &call_)) GetOverlappedResult(waiting_.get(), &call_, &count, TRUE);
  }

  bool await_client(DWORD flags) {
    const std::wstring user = own_sid(), rights = L"O:" + user + L"D:P(A;;GA;;;" + user + L")";
    SECURITY_ATTRIBUTES security{sizeof security, nullptr, FALSE};
    if (!ConvertStringSecurityDescriptorToSecurityDescriptorW(rights.c_str(), SDDL_REVISION_1, &security.lpSecurityDescriptor,
                                                              nullptr)) {
      return false;
    }
    const LocalMemory memory(security.lpSecurityDescriptor, LocalFree);
    waiting_ = owned(CreateNamedPipeW(name_.c_str(), PIPE_ACCESS_DUPLEX | FILE_FLAG_OVERLAPPED | flags,
                                      PIPE_REJECT_REMOTE_CLIENTS, PIPE_UNLIMITED_INSTANCES, 64 * KiB, 64 * KiB, 0, &security));
    if (!waiting_) return false;
    call_ = {};
    call_.hEvent = arrival_.get();
    ResetEvent(arrival_.get());
    is_pending_ = !ConnectNamedPipe(waiting_.get(), &call_) && GetLastError() == ERROR_IO_PENDING;
    if (!is_pending_) SetEvent(arrival_.get());
    return true;
  }

  NativeHandle arrivals() const override { return arrival_.get(); }

  FileHandle accept() override {
    if (WaitForSingleObject(arrival_.get(), 0) != WAIT_OBJECT_0) return FileHandle();
    FileHandle connection = std::exchange(waiting_, FileHandle());
    is_pending_ = false;
    await_client(0);  // after a failure the event stays set, so that the next call tries again
    return connection;
  }

 private:
  const std::wstring name_;
  const FileHandle arrival_ = make_event();
  OVERLAPPED call_{};
  FileHandle waiting_;
  bool is_pending_ = false;
};

}  // namespace

Result<std::unique_ptr<ChannelListener>> listen_on_channel(const std::string& state_directory) {
  std::string id(16, '\0');
  SystemRng().fill(std::as_writable_bytes(std::span(id)));
  auto listener = std::make_unique<PipeListener>(pipe_name(id));
  if (!listener->await_client(FILE_FLAG_FIRST_PIPE_INSTANCE)) return windows_error(GetLastError(), "create a named pipe");
  TRY_OK(replace_whole_file(state_directory + "/pipe", id));
  return std::unique_ptr<ChannelListener>(std::move(listener));
}

FileHandle connect_to_channel(const std::string& state_directory, std::chrono::seconds timeout) {
  const Result<std::string> id = read_whole_file(state_directory + "/pipe", KiB, "the name of the pipe");
  if (!id) return FileHandle();
  const std::wstring name = pipe_name(*id);
  const DWORD flags = FILE_FLAG_OVERLAPPED | SECURITY_SQOS_PRESENT | SECURITY_IDENTIFICATION;
  // In short waits, as they do not end when the daemon does.
  constexpr DWORD kWaitMs = 100;
  for (DWORD waited = 0; waited < milliseconds_of(timeout); waited += kWaitMs) {
    FileHandle pipe = owned(CreateFileW(name.c_str(), GENERIC_READ | GENERIC_WRITE, 0, nullptr, OPEN_EXISTING, flags, nullptr));
    if (pipe && is_own_pipe(pipe)) return pipe;
    if (pipe || GetLastError() != ERROR_PIPE_BUSY) break;
    WaitNamedPipeW(name.c_str(), kWaitMs);
  }
  return FileHandle();
}

void send_message(const FileHandle& connection, std::string_view text, std::chrono::seconds timeout) {
  const std::uint64_t size = text.size();
  if (!transfer(connection, WriteFile, std::as_bytes(std::span(&size, 1)), timeout)) return;
  std::ignore = transfer(connection, WriteFile, as_bytes(text), timeout);
}

Result<std::string> receive_message(const FileHandle& connection, std::size_t limit, std::chrono::seconds timeout) {
  std::uint64_t size = 0;
  TRY_OK(transfer(connection, ReadFile, std::as_writable_bytes(std::span(&size, 1)), timeout));
  if (size > limit) return Error(Errc::too_large, "The message is too long.");
  std::string text(size, '\0');
  TRY_OK(transfer(connection, ReadFile, std::as_writable_bytes(std::span(text)), timeout));
  return text;
}

}  // namespace gabion::sync
