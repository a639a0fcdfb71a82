// TCP streams over libuv. Dials names, reports how many written bytes are still queued, and closes so that
// the last bytes arrive.
#pragma once

#include <uv.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/node/event.h"
#include "io/base/values/address.h"
#include "io/node/ports.h"
#include "io/programs/uv/net/address_book.h"
#include "io/protocols/auth/remote.h"

namespace patronus::uv {

class TcpStreams {
 public:
  // Receives the events of all streams, called from the loop.
  class Listener {
   public:
    virtual ~Listener() = default;
    // Returns an id for the accepted stream, or 0 to refuse it.
    virtual ConnId on_accepted(ListenPort listen_port, const Remote& remote) = 0;
    // A trusted proxy has named the client of an accepted stream, before any of its bytes were reported.
    virtual void on_proxied(ConnId, ListenPort, const Remote&) {}
    virtual void on_dialled(ConnId conn) = 0;
    // Progress of dialling, as text: the addresses of a name and why they couldn't be reached.
    virtual void on_dial_progress(ConnId, const std::string&) {}
    virtual void on_bytes(ConnId conn, std::string_view bytes) = 0;
    virtual void on_end_of_input(ConnId conn) = 0;
    virtual void on_ended(ConnId conn, LinkEnd how) = 0;
    virtual void on_written(ConnId conn, size_t bytes) = 0;
  };

  // `names` must outlive it.
  TcpStreams(uv_loop_t* loop, Listener& listener, AddressBook& names);
  ~TcpStreams();
  TcpStreams(const TcpStreams&) = delete;
  TcpStreams& operator=(const TcpStreams&) = delete;

  // Limits the number of client streams. Above it, a stream that is closing is cut off; if there is none, the
  // new one is refused.
  void limit_clients(size_t streams_max) { clients_max_ = streams_max; }
  // These may name the clients of Redis and etcd, by the PROXY protocol.
  void trust(const auth::TrustedProxies& proxies) { proxies_ = proxies; }

  // Accepted streams get `secure` in their Remote; the listener must add TLS.
  Result<> listen(ListenPort listen_port, const Address& address, bool secure = false);
  // Dials the addresses of a name one after the other until one accepts. `attempt` selects the first one, so
  // that a silent address doesn't block all attempts. If all fail, the result is kTimeout if any was silent,
  // else kRefused if any refused.
  void dial(ConnId conn, const std::string& address, size_t attempt = 0);
  size_t write(ConnId conn, std::string&& bytes);
  size_t backlog(ConnId conn) const;
  void close(ConnId conn);
  // Closes at once; queued data is lost.
  void reset(ConnId conn);
  void pause_reading(ConnId conn, bool pause);
  // Stops accepting connections on this listener.
  void stop_listening(ListenPort listen_port);
  // Ends the streams that were accepted there, and reports that.
  void disconnect_all(ListenPort listen_port);
  // Changes a stream's id; `to` must be unused.
  void rename(ConnId conn, ConnId to);
  // The other end of a stream that was dialled has proved to be a node. Its address is remembered.
  void confirm(ConnId conn);
  // Stops accepting and closes all streams at once.
  void shut_down();

 private:
  struct Stream;
  struct Listening;
  struct Writing;

  void on_connection(Listening* at);
  void accept(Listening* at);
  void free_descriptor();
  [[nodiscard]] bool has_room_for_clients();
  Stream* add(ConnId conn, ListenPort listen_port);
  Stream* find(ConnId conn) const;
  void look_up(Stream* stream, const Address& name, size_t attempt);
  void resolved(Stream* stream, const NameAnswer& answer, size_t attempt);
  void connect_next(Stream* stream);
  void connect_failed(Stream* stream, int code, bool from_loop);
  void start_reading(Stream* stream);
  void read_first_bytes(Stream* stream, std::string_view bytes);
  void queue(Stream* stream, std::string&& bytes);
  void fail_later(Stream* stream, LinkEnd how);
  void finish(Stream* stream);
  void release(Stream* stream);
  void ended(Stream* stream, LinkEnd how);

  uv_loop_t* loop_;
  Listener& listener_;
  AddressBook& names_;
  std::map<ConnId, Stream*> streams_;
  // Streams that the driver has closed and that wait for the last bytes, oldest first.
  std::map<uint64_t, Stream*> finishing_;
  uint64_t next_finishing_ = 0;
  size_t clients_ = 0;  // accepted streams of clients
  size_t clients_max_ = SIZE_MAX;
  std::vector<Listening*> listening_;
  auth::TrustedProxies proxies_;
  std::vector<char> buffer_;  // for reads; its content is passed on before the next read
};

}  // namespace patronus::uv
