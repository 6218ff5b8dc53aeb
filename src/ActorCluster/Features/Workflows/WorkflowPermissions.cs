using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Workflows;

/// <summary>Workflows have the names <c>+workflows/NAME</c> among the keys, and entities <c>+workflows/@name</c>.</summary>
internal static class WorkflowPermissions
{
    private const string Prefix = "+workflows/";

    public static KeyRange All { get; } = NamedPermissions.AllUnder(Prefix);

    public static KeyRange Of(string name) => NamedPermissions.Named(Prefix + name);

    /// <summary>An instance that does not exist needs no permission.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="access">The access.</param>
    /// <param name="id">The ID of an instance or an entity.</param>
    public static async ValueTask RequireInstanceAsync(Caller caller, KeyAccess access, string id)
    {
        if (WorkflowNames.CheckEntityId(id) is null)
        {
            caller.Require(access, Of($"@{WorkflowNames.EntityName(id)}"));
        }
        else if (await caller.AskAsync(new WorkflowQuery(id, WithPayloads: false)) is WorkflowFound { Workflow: { } found })
        {
            caller.Require(access, Of(found.Name));
        }
    }

    /// <summary>A start can replace an instance of another workflow, and then needs the permission for that one too.</summary>
    public static ValueTask RequireStartAsync(Caller caller, string name, string id)
    {
        caller.Require(KeyAccess.Write, Of(name));
        return RequireInstanceAsync(caller, KeyAccess.Write, id);
    }
}
