<?php
// A usual web application in PHP: users in PHP's own sessions, which its settings put into what it takes for Redis.
if (!session_start()) {
    http_response_code(503);
    exit('no sessions');
}
[, $action, $user] = explode('/', $_SERVER['REQUEST_URI'] . '/');
if ($action === 'login') {
    $_SESSION['user'] = $user;
}
$_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1; // each request also writes
if (!isset($_SESSION['user'])) {
    http_response_code(401);
}
echo $_SESSION['user'] ?? 'nobody';
