namespace ActorCluster.Client.Hosting;

/// <summary>Recognizes the cluster's errors in the exceptions of another library, such as the Durable Task SDK.</summary>
internal interface IForeignFailures
{
    /// <returns>One of <see cref="ErrorCodes"/>; null if the exception does not come from the cluster.</returns>
    string? CodeOf(Exception failure);
}
