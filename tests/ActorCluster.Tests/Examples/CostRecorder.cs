using System.Collections.Concurrent;
using System.Data.Common;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Raft;
using ActorCluster.Hosting.InProcess;
using ActorCluster.StateMachine;
using Google.Protobuf;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>Records an application's calls to its embedded node, that node's log entries, and the statements that SQLite runs.</summary>
internal sealed class CostRecorder : DbConnectionInterceptor
{
    private readonly ConcurrentQueue<string> _calls = [];
    private readonly ConcurrentQueue<string> _statements = [];
    private long _lastIndex;

    public ActorClusterClient ClientOf(ClusterNode node) =>
        new(new ClusterCalls(new RecordingTransport(node.CreateTransport(), _calls), ClusterCalls.RetryTime(null)) { FollowsScope = true });

    /// <summary>Lists the work since the last call. Lines are sorted, because consumers, workers and tables run side by side.</summary>
    public async Task<string> TakeAsync(ClusterNode node)
    {
        var entries = (await node.Replica.Log.Committed.ReadAsync(new(_lastIndex), CancellationToken.None))!.Entries.ToList();
        _lastIndex += entries.Count;
        return string.Join(
            '\n', Section("calls", Drain(_calls)), Section("log entries", entries.ConvertAll(Describe)),
            Section("SQL statements", Drain(_statements)));
    }

    public override void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) => SQLitePCL.raw.sqlite3_trace(
        ((SqliteConnection)connection).Handle, (object _, string sql) => _statements.Enqueue(VerbAndTableOf(sql)), null);

    public override Task ConnectionOpenedAsync(
        DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        ConnectionOpened(connection, eventData);
        return Task.CompletedTask;
    }

    private static string VerbAndTableOf(string sql) =>
        $"{Regex.Match(sql, @"\w+")} {Regex.Match(sql, @"(?<=(FROM|INTO|UPDATE) "")\w+")}".TrimEnd();

    private static string Describe(Entry entry)
    {
        if (entry.Kind != EntryKind.Command)
        {
            return $"{entry.Kind}";
        }

        Assert.True(Admitted.Operations.TryDecode(entry.Payload, out var command, out _));
        return string.Join(" + ", command.Operations.Select(operation => operation.GetType().Name));
    }

    private static string Section(string title, List<string> items) => $"{items.Count} {title}"
        + string.Concat(items.Order(StringComparer.Ordinal).CountBy(item => item).Select(same => $"\n  {same.Value} {same.Key}"));

    private static List<string> Drain(ConcurrentQueue<string> queue)
    {
        List<string> items = [];
        while (queue.TryDequeue(out var item))
        {
            items.Add(item);
        }

        return items;
    }

    private sealed class RecordingTransport(InProcessTransport node, ConcurrentQueue<string> calls) : DelegatingHandler(node), IEmbeddedNode
    {
        public async Task<IMessage?> CallAsync(string method, IMessage request, GrpcMetadata metadata, CancellationToken cancellation)
        {
            var call = ((IEmbeddedNode)InnerHandler!).CallAsync(method, request, metadata, cancellation);
            await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A call that the node has not taken comes again over HTTP, and counts there.
            if (call is not { IsCompletedSuccessfully: true, Result: null })
            {
                calls.Enqueue(method);
            }

            return await call.ConfigureAwait(false);
        }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            calls.Enqueue(request.RequestUri!.AbsolutePath);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
