using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Spaces.Recovery;
using Akka.Event;
using ChangeAuth = ActorCluster.Auth.Wire.ChangeAuth;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces;

/// <summary>Deletes a space. Its access ends first, so that an interrupted deletion leaves none to a later space of that name.</summary>
internal sealed class SpaceDeletion(
    IReplica log, PlanView plans, AuthView auth, GroupRetirement retirement, TimeProvider time, ILoggingAdapter logger)
{
    /// <summary>Null without an archive.</summary>
    public LastUpload? LastUpload { get; init; }

    /// <returns>The roles that lose access, and a warning if nodes may still serve the space.</returns>
    /// <exception cref="CommandFailedException">The space cannot be deleted, or the outcome is unknown.</exception>
    public async Task<(IReadOnlyList<string> Roles, string? Warning)> RunAsync(string name, bool isDryRun, CancellationToken cancellation)
    {
        var deletion = new DeleteSpace(name);
        await plans.CheckAsync(deletion, Consistency.Linearizable, cancellation);
        var changes = SpaceRoles.Revoking(auth.Current.State, name).ConvertAll(ToWire);
        string? warning = null;
        if (!isDryRun)
        {
            var plan = await plans.ReadAsync(Consistency.Local, cancellation);
            var space = plan.Find(name) ?? throw new CommandFailedException(Failures.Of(Code.NotFound, plan.AbsenceOf(name)).Failure);
            foreach (var change in changes)
            {
                await RevokeAsync(change);
            }

            var unarchived = LastUpload is null ? null : await LastUpload.RunAsync(space, cancellation);
            await plans.ChangeAsync(deletion, CancellationToken.None);
            await plans.ReadAsync(Consistency.Local, cancellation);
            warning = await retirement.ConfirmDeletionAsync(space, cancellation) ?? unarchived;
        }

        if (warning is not null)
        {
            logger.Warning("{0}", warning);
        }

        return ([.. changes.Select(change => change.Role).Distinct()], warning);
    }

    private async Task RevokeAsync(ChangeAuth change)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), new Machine.Wire.Operation { Auth = change });
        var answer = await log.ExecuteAsync(command, CancellationToken.None);

        // After a conflict the permission is gone too.
        if (answer.Failure?.Code != Code.Conflict)
        {
            answer.EnsureSuccess();
        }
    }

    private static ChangeAuth ToWire(AuthOperation operation) => operation switch
    {
        AuthOperation.DeleteRole(var role) => new() { Kind = ChangeAuth.Types.Kind.DeleteRole, Role = role },
        AuthOperation.RevokePermission(var role, var keys) => new()
        {
            Kind = ChangeAuth.Types.Kind.RevokePermission,
            Role = role,
            Permission = AuthTranslation.ToWire(new(KeyAccess.ReadWrite, keys)),
        },
        _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not a revocation"),
    };
}
