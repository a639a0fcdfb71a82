<?php
// Requests that count in one session of PHP. ../redis_uses.py says what the lines mean.
function say(string $line): void
{
    fwrite(STDERR, "@ $line\n");
}

// PHP only warns if it didn't get the lock, or couldn't write the session.
set_error_handler(function (int $level, string $message) use (&$failure) {
    $failure = $message;
});
while (true) {
    $failure = null;
    try {
        session_id('shared');
        if (session_start()) {
            $count = $_SESSION['count'] = ($_SESSION['count'] ?? 0) + 1;
            usleep(10000);
            session_write_close();
        }
    } catch (RedisException $error) {
        $failure = $error->getMessage();
        session_abort();
    }
    say($failure === null ? "counted $count" : "failed $failure");
    usleep(20000);
}
