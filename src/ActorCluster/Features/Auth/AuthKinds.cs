using ActorCluster.Auth;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Modules.Declaring;
using Field = ActorCluster.Machine.Wire.Operation;
using Proto = ActorCluster.Auth.Wire;

namespace ActorCluster.Modules;

/// <summary>Users and roles.</summary>
internal sealed class AuthKinds : IOperationSet
{
    public IEnumerable<OperationKind> Kinds =>
    [
        new OperationKind<Proto.ChangeAuth, AuthOperation>(Field.AuthFieldNumber, AuthTranslation.ToCore),
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        AuthChanged changed => new() { AuthRevision = changed.Revision },
        _ => null,
    };
}
