using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Instances;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows.Calls;

/// <summary>Shows the value of a typed call to the <see cref="DeclaredTypes"/> of its caller. Each method returns the value.</summary>
internal static class TypedValues
{
    public static T InTurn<T>(T value)
    {
        var turn = RunningTurn.Current;
        turn?.Values?.Check(turn, DeclaredValue.Of(value));
        return value;
    }

    public static T In<T>(DurableTaskClient client, T value)
    {
        (client as ScopedTaskClient)?.Check(DeclaredValue.Of(value));
        return value;
    }

    /// <summary>The check follows when the commit is sent, because only its client knows the application's options.</summary>
    public static T In<T>(AtomicCommit commit, T value)
    {
        commit.Draft.Declare(DeclaredValue.Of(value));
        return value;
    }
}
