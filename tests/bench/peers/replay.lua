-- For wrk: sends prepared requests in turn. The arguments are a file with one request head on each line, its lines separated by
-- tabs, and a file with the body of all requests. The last line of the output is JSON.
local requests, sent = {}, 0

function init(arguments)
  local body = assert(io.open(arguments[2], "rb")):read("*a")
  for head in io.lines(arguments[1]) do
    requests[#requests + 1] = head:gsub("\t", "\r\n") .. "\r\n\r\n" .. body
  end
end

function request()
  sent = sent + 1
  return requests[sent % #requests + 1]
end

function done(summary, latency)
  local errors = 0
  for _, count in pairs(summary.errors) do errors = errors + count end
  print(string.format('{"requests": %d, "bytes": %.0f, "seconds": %f, "errors": %d, "p99_ms": %f}',
                      summary.requests, summary.bytes, summary.duration / 1e6, errors, latency:percentile(99) / 1e3))
end
