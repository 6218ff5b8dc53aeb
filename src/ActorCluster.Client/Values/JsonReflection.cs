using System.Text.Json;

namespace ActorCluster.Client.Values;

/// <summary>Stops a program whose calls would all fail, as with <c>PublishAot</c> or <c>PublishTrimmed</c>.</summary>
internal static class JsonReflection
{
    private const string Property = "JsonSerializerIsReflectionEnabledByDefault";

    /// <exception cref="InvalidOperationException">The application has turned off reflection for JSON.</exception>
    public static void Require()
    {
        if (!JsonSerializer.IsReflectionEnabledByDefault)
        {
            throw new InvalidOperationException(
                "ActorCluster needs reflection for JSON, which this application has turned off. Remove PublishAot and PublishTrimmed, "
                + $"or add <{Property}>true</{Property}> to the project, or '#:property {Property}=true' to a file-based program");
        }
    }
}
