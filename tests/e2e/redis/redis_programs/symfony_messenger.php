<?php
// Symfony Messenger with its Redis transport. The argument is `submit`, or the name of a consumer.
// ../redis_uses.py says what the lines mean.
require 'Symfony/Component/Messenger/autoload.php';
require 'Symfony/Component/Messenger/Bridge/Redis/autoload.php';

use Symfony\Component\Messenger\{Envelope, MessageBus, Worker};
use Symfony\Component\Messenger\Bridge\Redis\Transport\RedisTransportFactory;
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;

final class Job
{
    public function __construct(public int $number)
    {
    }
}

function say(string $line): void
{
    fwrite(STDERR, "@ $line\n");
}

$bus = new MessageBus([new HandleMessageMiddleware(new HandlersLocator([Job::class => [fn (Job $job) => say("ran $job->number")]]))]);
// Each round is a request of a web application, or a worker that its supervisor starts again.
for ($number = 1; ; $number++) {
    try {
        $transport = (new RedisTransportFactory())->createTransport(
            getenv('REDIS_URL') . "/messages/symfony/$argv[1]", ['delete_after_ack' => true], new PhpSerializer());
        if ($argv[1] === 'submit') {
            $transport->send(new Envelope(new Job($number)));
            say("accepted $number");
        } else {
            (new Worker(['redis' => $transport], $bus))->run();
        }
    } catch (Exception $error) {
        say('failed ' . $error->getMessage());
    }
    usleep(50000);
}
