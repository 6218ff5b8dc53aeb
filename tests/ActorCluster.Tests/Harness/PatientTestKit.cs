using Akka.Configuration;
using Akka.TestKit.Xunit2;

namespace ActorCluster.Tests.Harness;

/// <summary>A test of actors. TestKit itself waits three seconds for a message or a log entry, which a busy machine can exceed.</summary>
public abstract class PatientTestKit(Config? config = null, string? systemName = null) : TestKit(WithTimeouts(config), systemName)
{
    private static Config WithTimeouts(Config? config) => (config ?? Config.Empty).WithFallback(ConfigurationFactory.ParseString("""
        akka.logger-startup-timeout = 60s
        akka.test { single-expect-default = 60s, filter-leeway = 60s, default-timeout = 60s, startup-timeout = 60s }
        """));
}
