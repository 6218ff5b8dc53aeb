using System.Security.Cryptography;
using ActorCluster.Access;
using ActorCluster.Backups;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv;
using ActorCluster.Settings;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Upkeep;

/// <summary>Sends a backup to a client.</summary>
internal sealed class BackupStream(
    IReplica log, SideDataReader sideData, AccessGate gate, ReplicaGroup group, Task whenServing, JournalSettings journal,
    Func<IEnumerable<string>> lossWarnings, LastDownload lastDownload)
{
    private const int MaxBlobBytes = 1 << 20;

    /// <summary>Compactions free no disk space while a backup is under way, so a client that stops reading is given up.</summary>
    private static readonly TimeSpan LongestStall = TimeSpan.FromMinutes(1);

    public async Task SendAsync(IServerStreamWriter<SnapshotResponse> responseStream, ServerCallContext context)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        try
        {
            await (LongCalls.NeedsLeader(context)
                ? log.CatchUpAsync(Consistency.Linearizable, stalled.Token)
                : log.CatchUpAsync(stalled.Token));
        }
        catch (ReadUnavailableException) when (!whenServing.IsCompleted && group.Leader is null && journal.IsFile)
        {
            throw new ReadUnavailableException(
                "this node has had no majority since its start; if that is lost for good, use 'actorcluster snapshot salvage'");
        }

        await RequireAdministratorAsync();
        var beganAt = lastDownload.Begin();
        var side = await sideData.ReadAsync(stalled.Token, allowsStale: !LongCalls.NeedsLeader(context));
        var warning = side.Warning;
        await BackupWriter.WriteAsync(log, async bytes =>
        {
            // The checksum comes last, when all damage has been met. The client shows the warning of the last piece.
            if (bytes.Length == SHA256.HashSizeInBytes && lossWarnings().FirstOrDefault() is { } loss)
            {
                warning = string.Join("; ", new[] { side.Warning, $"the backup is incomplete: {loss}" }.Where(text => text != ""));
            }

            for (var at = 0; at < bytes.Length; at += MaxBlobBytes)
            {
                await RequireAdministratorAsync();
                var blob = UnsafeByteOperations.UnsafeWrap(bytes[at..Math.Min(bytes.Length, at + MaxBlobBytes)]);
                stalled.CancelAfter(LongestStall);
                await responseStream.WriteAsync(new() { Blob = blob, Version = KvRequests.EtcdVersion, Warning = warning }, stalled.Token);
            }
        }, side.Records, ancestry: group.Ancestry);

        if (side.MissingSpaces.Count > 0)
        {
            // A message without bytes tells our client that the file is whole. Other clients must not take it for a success.
            await responseStream.WriteAsync(new() { Warning = string.Join(',', side.MissingSpaces.Select(space => space.Name)) });
            var others = side.MissingSpaces.Count > 1 ? $"; it lacks {side.MissingSpaces.Count} spaces in all" : "";
            throw new GrpcException(
                GrpcStatusCode.FailedPrecondition, $"{side.MissingSpaces[0]}{others}. 'actorcluster snapshot save' keeps the other spaces");
        }

        if (warning == "")
        {
            lastDownload.Complete(beganAt);
        }

        ValueTask RequireAdministratorAsync() => gate.CheckAsync(context.GetHttpContext(), caller =>
        {
            caller.RequireAdministrator();
            return default;
        });
    }
}
