using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Akka.Event;

namespace ActorCluster.Settings;

/// <summary>
/// Thins out what Akka.NET's remoting logs of a peer that is down: a warning at each attempt to reach it, which is several times a second
/// here, and a stack trace where it has stopped in order. The warning that gives the reason stays, once a minute for each peer. What remoting
/// says of its own orderly end is left out. Other programs at the remoting port are named once a minute.
/// </summary>
/// <remarks>
/// It looks at a message without having it written out. That takes some 20 ms of processor time where the message holds the first
/// exception of a process, just when others wait for this node because a peer died.
/// </remarks>
internal sealed partial class LostPeerLogFilter : LogFilterBase
{
    private const string Remoting = "remoting";
    private const string Transport = "TcpTransport";
    private const string Terminator = "remoting-terminator";
    private const string Shutdown = "CoordinatedShutdown";
    private const string NotJoined = "Couldn't join seed nodes";
    private const string ConnectionActors = "/system/endpointManager/";
    private const string ProtocolActors = "/system/transports/";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, DateTime> _lastKept = new();

    public override LogFilterType FilterType => LogFilterType.Source;

    public override LogFilterDecision ShouldKeepMessage(LogEvent content, string? expandedMessage = null)
    {
        // This line names the exit code 0, whichever one the process then ends with.
        if (content.LogLevel() == LogLevel.InfoLevel && content.LogSource.Contains(Shutdown, StringComparison.Ordinal)
            && TextOf(content.Message).Contains("Exiting with [ExitCode:0]", StringComparison.Ordinal))
        {
            return LogFilterDecision.Drop;
        }

        // This error does not say which peer is silent. Gossip's warning does, and so does that of the next attempt to connect.
        if (content.LogSource.Contains(ProtocolActors, StringComparison.Ordinal)
            && TextOf(content.Message).StartsWith("No response from remote", StringComparison.Ordinal))
        {
            return LogFilterDecision.Drop;
        }

        // It comes every five seconds and has no cause, so it would bury the lines that have one.
        if (content.Message is LogMessage line && line.Format.StartsWith(NotJoined, StringComparison.Ordinal))
        {
            return Thin(NotJoined, content.Timestamp);
        }

        var isOfConnection = content.LogSource.Contains(ConnectionActors, StringComparison.Ordinal);
        if (!isOfConnection && !content.LogSource.Contains(Remoting, StringComparison.Ordinal)
            && !content.LogSource.Contains(Transport, StringComparison.Ordinal))
        {
            return LogFilterDecision.NoDecision;
        }

        var text = expandedMessage ?? TextOf(content.Message);
        if (Unreachable().Match(text) is { Success: true } match)
        {
            return Thin(match.Value, content.Timestamp);
        }

        if (content.LogLevel() < LogLevel.WarningLevel && content.LogSource.Contains(Terminator, StringComparison.Ordinal))
        {
            return LogFilterDecision.Drop;
        }

        return isOfConnection && EndOfConnection().IsMatch(text) ? LogFilterDecision.Drop : LogFilterDecision.NoDecision;
    }

    [GeneratedRegex(@"(Tried to associate with unreachable remote|Quarantined) address \[[^\]]*\]|^\S+ leads to|than a node|speaks TLS")]
    private static partial Regex Unreachable();

    /// <summary>Also gossip of shared data that reaches a new node before their first use there. It is repeated.</summary>
    [GeneratedRegex(@"Disassociated|Removing receive buffers|Deserialization failed.*\[user,ddataReplicator\]")]
    private static partial Regex EndOfConnection();

    /// <summary>The message as it would be written; of exceptions only what they say, and not where they were thrown.</summary>
    private static string TextOf(object message) =>
        message is LogMessage log && log.Parameters().OfType<Exception>().ToList() is { Count: > 0 } causes
            ? string.Join(' ', causes.Select(cause => cause.Message).Prepend(log.Format))
            : message.ToString() ?? "";

    private LogFilterDecision Thin(string peer, DateTime now)
    {
        if (_lastKept.TryGetValue(peer, out var last) && now - last < Interval)
        {
            return LogFilterDecision.Drop;
        }

        _lastKept[peer] = now;
        return LogFilterDecision.Keep;
    }
}
