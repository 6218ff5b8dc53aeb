using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using Akka.Event;
using ChangeAuth = ActorCluster.Auth.Wire.ChangeAuth;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces;

/// <summary>Deletes a space. Its access ends first, so that an interrupted deletion leaves none to a later space of that name.</summary>
internal static class SpaceDeletion
{
    /// <returns>The roles that lose access, and a warning if nodes may still serve the space.</returns>
    /// <exception cref="CommandFailedException">The space cannot be deleted, or the outcome is unknown.</exception>
    public static async Task<(IReadOnlyList<string> Roles, string? Warning)> RunAsync(
        NodeSpaces spaces, string name, bool isDryRun, CancellationToken cancellation)
    {
        var root = spaces.Root;
        var deletion = new DeleteSpace(name);
        if ((await root.ReadAsync(new SpaceOperationCheck(deletion), Consistency.Linearizable, cancellation)).Rejection is { } rejection)
        {
            throw new CommandFailedException(Failures.Of(rejection));
        }

        var changes = SpaceRoles.Revoking(root.View.Auth.Current.State, name).ConvertAll(ToWire);
        string? warning = null;
        if (!isDryRun)
        {
            var plan = await spaces.Plan.ReadAsync(Consistency.Local, cancellation);
            var space = plan.Find(name) ?? throw new CommandFailedException(Failures.Of(Code.NotFound, plan.AbsenceOf(name)).Failure);
            foreach (var change in changes)
            {
                await RevokeAsync(root, change);
            }

            await spaces.Plan.ChangeAsync(deletion, CancellationToken.None);
            await spaces.Plan.ReadAsync(Consistency.Local, cancellation);
            warning = await new GroupRetirement(spaces, space, gone: []).ConfirmDeletionAsync(cancellation);
        }

        if (warning is not null)
        {
            root.System.Log.Warning("{0}", warning);
        }

        return ([.. changes.Select(change => change.Role).Distinct()], warning);
    }

    private static async Task RevokeAsync(Replica root, ChangeAuth change)
    {
        var command = CommandBytes.Of(root.System.Scheduler.Now, new Machine.Wire.Operation { Auth = change });
        var answer = await root.ExecuteAsync(command, CancellationToken.None);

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
