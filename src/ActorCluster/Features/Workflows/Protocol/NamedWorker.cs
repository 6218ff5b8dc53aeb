using System.Text.Json;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Services;
using ActorCluster.Core.Workflows;
using ActorCluster.Grpc;
using ActorCluster.Services;
using Microsoft.AspNetCore.Http;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The stream of a named service's worker. It needs the ownership of its names, and ends when its instance is silent.</summary>
internal sealed class NamedWorker(WorkerIdentity identity, ServiceLog log, Silence silence, TimeProvider time)
{
    private const int TicksPerClaim = 5;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private static readonly JsonSerializerOptions Complete =
        new(JsonSerializerOptions.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    /// <summary>Null until the worker is admitted.</summary>
    private volatile ClaimNames? _renewal;
    private volatile bool _wasSilent;

    /// <summary>Null once it is stored. Two builds with different periods must not overwrite each other at each renewal.</summary>
    private volatile KeepWorkflows? _unstoredRetention;

    /// <summary>The worker's own calls break it too.</summary>
    public Silence Silence => silence;

    public string Instance => identity.Instance;

    /// <summary>Whether the stream has ended because the instance was silent.</summary>
    public bool WasSilent => _wasSilent;

    /// <summary>Null for a worker of no named service.</summary>
    /// <exception cref="GrpcException">The header is invalid.</exception>
    public static NamedWorker? Of(HttpContext context, ServiceLog log, ServiceBoard board, TimeProvider time)
    {
        if (context.Request.Headers[WorkerProtocol.ServiceHeader].ToString() is not { Length: > 0 } header)
        {
            return null;
        }

        var identity = Parse(header);
        return new(identity, log, board.Hear(identity.Instance, identity.SilenceTimeoutMs), time);
    }

    /// <returns>The worker with its defaults.</returns>
    /// <exception cref="GrpcException">Another service owns one of the worker's names.</exception>
    public async Task<Worker> AdmitAsync(Worker worker, CancellationToken cancellation)
    {
        var claim = ServiceLog.ClaimOf(identity.Claim, [.. worker.Filters.Select(each => NameOf(each, worker.Hub))]);
        await ClaimAsync(claim, Consistency.Linearizable, cancellation);
        _unstoredRetention = new([.. claim.Served.Where(name => name.Kind == NameKind.Workflow)], identity.KeepCompletedMs)
        {
            CoversCanceled = identity.KeepCompletedMs > 0 && !new EarlierDefaults(identity.Defaults).KeepsCanceledWorkflows,
        };
        await DeclareRetentionAsync(Consistency.Linearizable, cancellation);
        _renewal = ServiceLog.ClaimOf(identity.Claim.WithoutTakeovers(), claim.Served);
        return worker with { Defaults = identity.Defaults, KeepCompletedMs = identity.KeepCompletedMs };
    }

    /// <summary>Runs beside the stream, because a frozen worker can block the stream's writes.</summary>
    /// <exception cref="GrpcException">The stream must end.</exception>
    public async Task GuardAsync(CancellationToken cancellation)
    {
        for (var tick = 1L; ; tick++)
        {
            await Task.Delay(Tick, time, cancellation);
            if (_renewal is not null && silence.HasExpired)
            {
                _wasSilent = true;
                throw new GrpcException(GrpcStatusCode.Unavailable, $"instance {identity.Instance} was silent, and has lost its work");
            }

            if (tick % TicksPerClaim == 0 && _renewal is { } renewal)
            {
                await RenewAsync(renewal, cancellation);
            }
        }
    }

    private static WorkerIdentity Parse(string header)
    {
        try
        {
            return JsonSerializer.Deserialize<WorkerIdentity>(header, Complete) is { } identity && IsValid(identity)
                ? identity
                : throw new JsonException("its instance, defaults, retention or timeout is invalid");
        }
        catch (JsonException wrong)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the header {WorkerProtocol.ServiceHeader}: {wrong.Message}");
        }
    }

    private static bool IsValid(WorkerIdentity identity) => Names.Check("instance", identity.Instance) is null
        && identity.Defaults >= 0
        && identity.KeepCompletedMs is 0 or (>= WorkerIdentity.MinKeepCompletedMs and <= WorkerIdentity.MaxKeepCompletedMs)
        && identity.SilenceTimeoutMs is 0 or (>= InstanceReport.MinSilenceTimeoutMs and <= InstanceReport.MaxSilenceTimeoutMs);

    private static ServedName NameOf(WorkFilter filter, string hub) => filter.Kind switch
    {
        WorkKind.Turn => new(NameKind.Workflow, hub, filter.Name),
        WorkKind.Activity => new(NameKind.Activity, hub, filter.Name),
        _ => new(NameKind.Entity, hub, filter.Name),
    };

    private async Task RenewAsync(ClaimNames renewal, CancellationToken cancellation)
    {
        await ClaimAsync(renewal, Consistency.Local, cancellation);
        await DeclareRetentionAsync(Consistency.Local, cancellation);
    }

    private async Task DeclareRetentionAsync(Consistency level, CancellationToken cancellation)
    {
        if (_unstoredRetention is { } retention && await log.TryDeclareAsync(retention, level, cancellation))
        {
            _unstoredRetention = null;
        }
    }

    private async Task ClaimAsync(ClaimNames claim, Consistency level, CancellationToken cancellation)
    {
        try
        {
            await log.ClaimAsync(claim, level, cancellation);
        }
        catch (CommandFailedException refused) when (refused.Code == Code.Conflict)
        {
            throw new GrpcException(GrpcStatusCode.AlreadyExists, refused.Message);
        }
    }
}
