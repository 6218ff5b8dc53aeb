using System.Net;
using ActorCluster.Tls;
using Akka.Event;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class HandshakeWarningsTests
{
    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(2, 3, 6)]
    [InlineData(50, 1, 10)]
    public void Each_machine_and_cause_has_one_line_up_to_a_limit(int machines, int causes, int lines)
    {
        var log = new CountingLog();
        var warnings = new HandshakeWarnings(log);
        for (var port = 0; port < 100; port++)
        {
            warnings.Add("a client", $"cause {port % causes}", new IPEndPoint(port % machines, port));
        }

        Assert.Equal(lines, log.Lines);
    }

    private sealed class CountingLog() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public int Lines { get; private set; }

        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Lines++;
    }
}
