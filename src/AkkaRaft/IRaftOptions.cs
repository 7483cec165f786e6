namespace AkkaRaft;

/// <summary>Marks a class of options. AkkaRaft.Hosting checks the settings that <c>IConfiguration.Bind</c> reads into it.</summary>
public interface IRaftOptions;
