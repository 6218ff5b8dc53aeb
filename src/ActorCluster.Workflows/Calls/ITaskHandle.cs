using System.Reflection;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>An activity or a workflow that is named by its class. <see cref="TypedCalls"/> has the methods that call it.</summary>
/// <remarks>It is covariant, so the compiler finds the input and the result in the class's base type.</remarks>
/// <typeparam name="TCaller">An orchestrator's context, a client or a commit.</typeparam>
/// <typeparam name="TTask">The class of the activity or the workflow.</typeparam>
public interface ITaskHandle<out TCaller, out TTask>
{
    /// <summary>The context, client or commit through which the call goes.</summary>
    TCaller Caller { get; }

    /// <summary>The name in the class's <see cref="DurableTaskAttribute"/>, or else the name of the class.</summary>
    TaskName Name { get; }

    /// <summary>The version in the class's <see cref="DurableTaskAttribute"/>; null if it declares none.</summary>
    string? Version { get; }
}

/// <summary>Names a class as the SDK's registry does.</summary>
internal sealed class TaskHandle<TCaller, TTask>(TCaller caller) : ITaskHandle<TCaller, TTask>
{
    private static readonly DurableTaskAttribute? Declared = typeof(TTask).GetCustomAttribute<DurableTaskAttribute>();

    public TCaller Caller => caller;

    public TaskName Name => string.IsNullOrEmpty(Declared?.Name.Name) ? typeof(TTask).Name : Declared.Name;

    public string? Version => string.IsNullOrEmpty(Declared?.Version) ? null : Declared.Version;
}
