// delay_line MICROSECONDS FD...: carries IPv4 packets between TUN devices after a fixed delay, for far_nodes.py. The host whose
// address ends in n is behind the nth descriptor. It runs until it is killed.
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr long kLastAddressByte = 19;  // of the destination in an IPv4 header
constexpr int kBurst = 32;             // packets from one host before the others are served

struct Packet {
  Clock::time_point due;
  int device;
  std::vector<unsigned char> bytes;
};

void receive(int device, const std::vector<pollfd>& hosts, Clock::duration delay, std::deque<Packet>& line) {
  static std::array<unsigned char, 65536> buffer;
  for (int i = 0; i < kBurst; ++i) {
    const long size = ::read(device, buffer.data(), buffer.size());
    if (size <= kLastAddressByte) return;
    const std::size_t host = buffer[kLastAddressByte];
    if (buffer[0] >> 4 != 4 || host == 0 || host > hosts.size()) continue;
    line.push_back({Clock::now() + delay, hosts[host - 1].fd, {buffer.begin(), buffer.begin() + size}});
  }
}

}  // namespace

int main(int count, char** arguments) {
  if (count < 4) {
    std::fputs("usage: delay_line MICROSECONDS FD FD...\n", stderr);
    return 2;
  }
  const std::chrono::microseconds delay(std::atol(arguments[1]));
  std::vector<pollfd> hosts;
  for (int i = 2; i < count; ++i) hosts.push_back({std::atoi(arguments[i]), POLLIN, 0});
  std::deque<Packet> line;
  for (;;) {
    for (; !line.empty() && line.front().due <= Clock::now(); line.pop_front()) {
      if (::write(line.front().device, line.front().bytes.data(), line.front().bytes.size()) < 0) std::perror("lost a packet");
    }
    const std::chrono::nanoseconds left = line.empty() ? std::chrono::seconds(1) : line.front().due - Clock::now();
    const timespec timeout{0, std::clamp<long>(left.count(), 0, 999'999'999)};
    if (::ppoll(hosts.data(), hosts.size(), &timeout, nullptr) <= 0) continue;
    for (const pollfd& host : hosts) {
      if (host.revents != 0) receive(host.fd, hosts, delay, line);
    }
  }
}
