# One phase of bench/jobs.py with Sidekiq, named by JOBS_PHASE, with JOBS_COUNT jobs. It prints its figures as JSON.
require 'json'
require 'sidekiq/api'

PRODUCERS = 16
PACE_SECONDS = 0.01
COUNT = Integer(ENV.fetch('JOBS_COUNT'))
STARTS = Thread::Queue.new

def seconds = Process.clock_gettime(Process::CLOCK_MONOTONIC)

def finish(figures)
  $stdout.syswrite("#{JSON.generate(figures)}\n")
  exit!(0)
end

class Job
  include Sidekiq::Worker

  def perform = STARTS << seconds
end

def add
  Sidekiq.redis(&:ping)
  began = seconds
  Array.new(PRODUCERS) { |first| Thread.new { first.step(COUNT - 1, PRODUCERS) { Job.perform_async } } }.each(&:join)
  finish(seconds: seconds - began, jobs: Sidekiq::Queue.new.size)
end

def work
  starts = Array.new(COUNT) { STARTS.pop }
  finish(seconds: starts.max - starts.min, jobs: COUNT - Sidekiq::Queue.new.size)
end

# One job at a time, so that the workers wait for each.
def latency
  delays = Array.new(COUNT) do
    sleep PACE_SECONDS
    added = seconds
    Job.perform_async
    STARTS.pop - added
  end
  finish(delays: delays, jobs: delays.size)
end

connection = JSON.parse(ENV.fetch('JOBS_CONNECTION'), symbolize_names: true)
options = { url: "redis://#{connection[:name] || "#{connection[:host]}:#{connection[:port]}"}",
            **connection.slice(:password, :sentinels) }
Sidekiq.logger.level = Logger::WARN
Sidekiq.configure_client { |config| config.redis = options.merge(size: PRODUCERS) }
Sidekiq.configure_server do |config|
  config.redis = options
  config.on(:startup) { Thread.new { send(ENV.fetch('JOBS_PHASE')) }.abort_on_exception = true }
end
add unless Sidekiq.server?
