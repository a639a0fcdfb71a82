# A job for Sidekiq, which loads this file. Run by itself, it submits such jobs. ../redis_uses.py says what the lines mean.
require 'sidekiq'

def say(*words)
  $stdout.syswrite("@ #{words.join(' ')}\n")
end

class Job
  include Sidekiq::Worker

  def perform(number)
    say('ran', number)
  end
end

unless Sidekiq.server?
  1.step do |number|
    begin
      Job.perform_async(number)
      say('accepted', number)
    rescue Redis::BaseError => e
      say('failed', e.inspect)
    end
    sleep 0.02
  end
end
