extern alias InProcess;

using System.Diagnostics;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Orders;

/// <summary>A primary with two streaming standbys. A commit waits until one of them has flushed it: two of three copies.</summary>
internal sealed class PostgresQuorum : IDisposable
{
    private const string Rule = "ANY 1 (first_copy, second_copy)";

    private const string CountSynchronous = $"""
        SELECT count(*) FROM pg_stat_replication
        WHERE state = 'streaming' AND sync_state = 'quorum'
          AND current_setting('synchronous_standby_names') = '{Rule}' AND current_setting('synchronous_commit') = 'on'
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly PostgresServer _primary = new();
    private readonly List<PostgresServer> _standbys = [];
    private string? _database;

    public async Task StartAsync()
    {
        _database = _primary.NewDatabase();
        _standbys.Add(_primary.StartStandby("first_copy"));
        _standbys.Add(_primary.StartStandby("second_copy"));
        PostgresServer.Execute(_database, $"ALTER SYSTEM SET synchronous_standby_names = '{Rule}'");
        PostgresServer.Execute(_database, "SELECT pg_reload_conf()");
        for (var clock = Stopwatch.StartNew(); !IsSynchronous() && clock.Elapsed < Timeout;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }

        RequireSynchronous();
    }

    /// <returns>The connection string of an empty database.</returns>
    public string NewDatabase() => _primary.NewDatabase();

    /// <exception cref="InvalidOperationException">A standby is missing, or commits do not wait for the standbys.</exception>
    public void RequireSynchronous()
    {
        if (!IsSynchronous())
        {
            throw new InvalidOperationException($"PostgreSQL does not have two streaming standbys under the rule {Rule}");
        }
    }

    public void Dispose()
    {
        _standbys.ForEach(standby => standby.Dispose());
        _primary.Dispose();
    }

    private bool IsSynchronous() => PostgresServer.Query(_database!, CountSynchronous) is 2L;
}
