using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits.Decisions;

/// <summary>A class of exceptions by which a service's decisions say no.</summary>
/// <param name="Class">Its subclasses count too.</param>
/// <param name="Status">The HTTP status of a request that it ends; null for the usual one.</param>
internal sealed record DeclaredRefusal(Type Class, int? Status)
{
    /// <summary>Not 409, which says that the same request may succeed when it is sent again.</summary>
    public const int UsualStatus = 422;

    /// <summary>A class that covers each bug, or the cluster's own errors, would turn those into refusals.</summary>
    public static bool Suits(Type exception) =>
        !exception.IsAssignableFrom(typeof(NullReferenceException)) && !exception.IsAssignableTo(typeof(ActorClusterException));
}

/// <summary>The refusals that a host has declared. It sets them before its client is used.</summary>
internal sealed class Refusals
{
    public IReadOnlyList<DeclaredRefusal> Declared { get; set; } = [];

    /// <summary>Whether any other exception of a decision is a bug, and each one that escapes its call dooms the commit.</summary>
    public bool AreRequired { get; init; } = true;

    /// <summary>Those of the host, under the rules of the calling flow.</summary>
    public static Refusals Of(ClusterCalls calls) =>
        new() { Declared = calls.State.Get<Refusals>().Declared, AreRequired = !EarlierDefaults.OfFlow.RefusesByAnyException };

    /// <summary>The declaration of the exception's nearest class; null if it is no refusal. One with a status goes first.</summary>
    public DeclaredRefusal? Find(Exception thrown)
    {
        for (var type = MayRefuse(thrown) ? thrown.GetType() : null; type is not null; type = type.BaseType)
        {
            if (Declared.Where(each => each.Class == type).MaxBy(each => each.Status) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    /// <summary>Outside a decision, only the application throws its own classes, but any library throws those of .NET.</summary>
    private static bool MayRefuse(Exception thrown) => thrown is not MistakeException && ExceptionOrigins.Of(thrown) switch
    {
        ExceptionOrigin.Decision => true,
        ExceptionOrigin.Client => false,
        _ => !TypeFields.IsOfFramework(thrown.GetType()),
    };
}
