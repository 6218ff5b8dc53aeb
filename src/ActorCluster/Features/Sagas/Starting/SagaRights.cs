using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Sagas.Starting;

/// <summary>
/// Whose permissions limit a saga's keys and topics. The identity is fixed in its baseline, and the permissions are looked up at each step.
/// </summary>
/// <param name="RunAs">From its definition, or else its parent, or else "starter". Null limits nothing.</param>
/// <param name="Starter">The user who started it or its topmost parent; null without a login.</param>
internal readonly record struct SagaRights(string? RunAs, string? Starter)
{
    private const string OfStarter = "starter";
    private const string OfCluster = "cluster";
    private const string RolePrefix = "role:";

    public bool IsLimited => RunAs is not (null or OfCluster);

    /// <exception cref="FormatException">The value is not one that runAs can have.</exception>
    public static string Parse(string runAs) =>
        runAs is OfStarter or OfCluster || (runAs.StartsWith(RolePrefix, StringComparison.Ordinal) && runAs != RolePrefix)
            ? runAs
            : throw new FormatException($"runAs is '{runAs}'; it must be {OfStarter}, {RolePrefix}NAME or {OfCluster}");

    public static SagaRights Of(SagaState saga) =>
        new((string?)SagaBaseline.Find(saga.Baseline, nameof(RunAs)), (string?)SagaBaseline.Find(saga.Baseline, nameof(Starter)));

    /// <summary>Without a starter there is nothing to limit, so nothing is recorded.</summary>
    public static SagaRights OfNew(SagaDefinition definition, SagaState? parent)
    {
        if (parent is not null && Of(parent) is var inherited)
        {
            return inherited with { RunAs = definition.RunAs ?? inherited.RunAs };
        }

        var starter = Caller.RequestUser.Value;
        return new(definition.RunAs ?? (string.IsNullOrEmpty(starter) ? null : OfStarter), starter);
    }

    public void AddTo(JsonObject baseline)
    {
        if (this != default)
        {
            (baseline[nameof(RunAs)], baseline[nameof(Starter)]) = (RunAs, Starter);
        }
    }

    /// <summary>Checks the keys and topics of a step's write.</summary>
    /// <exception cref="SagaStepFailedException">A permission is missing.</exception>
    public void Require(AuthState auth, IEnumerable<Operation> effects)
    {
        foreach (var effect in effects)
        {
            foreach (var condition in effect.Txn?.Compare ?? [])
            {
                Require(auth, KeyAccess.Read, condition.Key.ToStringUtf8());
            }

            foreach (var change in effect.Txn?.Success ?? [])
            {
                Require(auth, KeyAccess.Write, (change.RequestPut?.Key ?? change.RequestDeleteRange.Key).ToStringUtf8());
            }

            if (effect.Publish is { Topic: var topic })
            {
                Require(auth, KeyAccess.Write, $"+topics/{topic}");
            }
        }
    }

    /// <inheritdoc cref="Require(AuthState, IEnumerable{Operation})"/>
    public void Require(AuthState auth, KeyAccess access, string key)
    {
        if (!auth.IsEnabled || !IsLimited || this is (OfStarter, null))
        {
            return;
        }

        var (who, user) = RunAs == OfStarter
            ? (Starter, OwnerRights.AccountOf(auth, Starter!))
            : (RunAs, new AuthUser(default, 0, [RunAs![RolePrefix.Length..]]));
        if (user is null || !new Grants(auth, user).Allow(access, KeyRange.Single(Encoding.UTF8.GetBytes(key))))
        {
            throw new SagaStepFailedException($"{who} needs {access.ToString().ToLowerInvariant()} permission for '{key}'");
        }
    }
}
