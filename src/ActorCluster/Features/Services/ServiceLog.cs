using System.Buffers;
using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Machine;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Services;

/// <summary>The operations on services in one space's log. Thread-safe.</summary>
/// <param name="replica">The space's log.</param>
/// <param name="time">The time of day.</param>
internal sealed class ServiceLog(IReplica replica, TimeProvider time)
{
    private const int MaxAgreements = 100;

    /// <exception cref="BadRequestException">The claim is incomplete or too large.</exception>
    public static ClaimNames ClaimOf(OwnerClaim? claim, IReadOnlyList<ServedName> names)
    {
        var agreements = claim?.Agreements ?? [];
        if (claim?.Service is null || agreements.Length > MaxAgreements || !agreements.All(IsComplete))
        {
            throw new BadRequestException($"a claim needs a service, and has at most {MaxAgreements} agreements with a service and names");
        }

        return new(claim.Service, names, [.. agreements.Select(each => new Agreement(each.Service, each.IsTakeover, each.Names))]);

        static bool IsComplete(NameAgreement? agreement) =>
            agreement is { Service: not null, Names: { } listed } && listed.All(name => name is not null);
    }

    public static FormatNeed NeedOf(string service, AuditCaller caller) => new($"service {service}", caller);

    /// <summary>Writes only if the claim changes an owner. Services repeat their claims every few seconds.</summary>
    /// <exception cref="CommandFailedException">Another service owns a name, or the claim is invalid.</exception>
    public async Task ClaimAsync(ClaimNames claim, ReadDemand level, CancellationToken cancellation)
    {
        if (!(await AskAsync<ClaimStatus>(new ClaimQuery(claim), level, cancellation)).IsStored)
        {
            await TryStoreAsync(claim, cancellation);
        }
    }

    /// <summary>Writes only if the declaration changes a period.</summary>
    /// <returns>False if the space has not taken it, as during a pause.</returns>
    public async Task<bool> TryDeclareAsync(KeepWorkflows declaration, ReadDemand level, CancellationToken cancellation) =>
        (await AskAsync<ClaimStatus>(new KeepWorkflowsQuery(declaration), level, cancellation)).IsStored
        || (await SubmitAsync(declaration, cancellation)).Failure is null;

    /// <summary>For a change that its service repeats. A full or paused space must not keep that from its work.</summary>
    /// <exception cref="CommandFailedException">The rules have rejected the change.</exception>
    public async Task TryStoreAsync(ServiceOperation operation, CancellationToken cancellation)
    {
        var answer = await SubmitAsync(operation, cancellation);
        if (answer is { Index: > 0, Failure.Code: Code.Conflict or Code.Invalid })
        {
            throw new CommandFailedException(answer.Failure);
        }
    }

    /// <exception cref="CommandFailedException">The operation was refused, or its outcome is unknown.</exception>
    public async Task ExecuteAsync(ServiceOperation operation, CancellationToken cancellation) =>
        (await SubmitAsync(operation, cancellation)).EnsureSuccess();

    /// <exception cref="CommandFailedException">The query was rejected.</exception>
    public async Task<T> AskAsync<T>(Query query, ReadDemand level, CancellationToken cancellation)
        where T : QueryResult
    {
        var answer = await replica.ReadAsync(query, level, cancellation);
        return answer.Rejection is { } rejection ? throw new CommandFailedException(Failures.Of(rejection)) : (T)answer.Result!;
    }

    /// <summary>The named spaces. Only the default space's log knows them.</summary>
    public async Task<HashSet<string>> ListSpacesAsync(CancellationToken cancellation) =>
        [.. (await AskAsync<SpacePlan>(new SpacePlanQuery(), Consistency.Local, cancellation)).Spaces.Select(space => space.Name)];

    private Task<Answer> SubmitAsync(ServiceOperation operation, CancellationToken cancellation)
    {
        var content = new ReadOnlySequence<byte>(ServiceCoding.Encode(operation));
        return replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), ServiceCoding.KindOf(operation), content), cancellation);
    }
}
